/** `schism worker`: plays the runs that other commands put into a queue, until Ctrl-C. */
import { type ExitCode, exitCodes, messageOf, UsageError } from '../errors.ts'
import { identifyBuild } from '../queue/inputs.ts'
import { inspectMachine } from '../queue/open-queue.ts'
import { type ClusterName, clusterWords } from '../queue/protocol.ts'
import { awaitRedis, hidePassword } from '../queue/redis.ts'
import { QueueWorker } from '../queue/worker.ts'
import { Progress } from '../run/progress.ts'
import { type Arguments, type Command, printJson, valueOption } from './command.ts'

export const workerCommand: Command = {
  command: 'worker',
  describe: 'play the runs of "ci", "hunt" and "campaign" on this machine, until Ctrl-C',
  options: {
    queue: valueOption('address of the Redis or Valkey: redis://HOST:PORT; default: $SCHISM_QUEUE'),
    jobs: valueOption(
      'runs at the same time; default: one per core, but one in containers and for programs',
    ),
    cluster: valueOption(
      'kinds of runs to take, separated by commas: sim, docker, vm, programs; default: all that work here',
    ),
    name: valueOption('name in messages; default: host name and process id'),
    'run-timeout': valueOption(
      'end a run that takes longer; default: twice its duration, plus minutes for images and checks',
    ),
    budget: valueOption('end after this time, such as 170m; unfinished runs go back to the queue'),
    once: { type: 'boolean', describe: 'end when the first command that it works for has ended' },
  },
  examples: [
    [
      'worker --queue redis://queue.internal:6379',
      'on each machine, in a checkout of your project',
    ],
    ['worker --queue redis://queue.internal --cluster sim --jobs 4', 'four simulations at a time'],
  ],
  interrupted: 'stopping: unfinished runs go back to the queue',
  run: work,
}

async function work(args: Arguments, interrupt: AbortSignal): Promise<ExitCode> {
  const address = args.text('queue') ?? process.env.SCHISM_QUEUE
  if (!address) throw new UsageError('expected --queue redis://HOST:PORT')
  const timeoutMs = args.durationMs('run-timeout')
  const budgetMs = args.durationMs('budget')
  const signal = budgetMs ? AbortSignal.any([interrupt, AbortSignal.timeout(budgetMs)]) : interrupt
  const progress = new Progress(args.flag('quiet') || args.flag('json') ? 'quiet' : 'loud')
  const printLine = (line: string): void => progress.printLine(line)
  const { machine, missing } = await inspectMachine(parseClusters(args), args.whole('jobs', 1, 256))
  for (const line of missing) printLine(line)
  // An earlier worker on this machine may have been killed together with its runs.
  await machine.clean().catch((error: unknown) => printLine(`warning: ${messageOf(error)}`))
  const redis = await awaitRedis(address, signal, printLine)
  if (redis === undefined) return exitCodes.environment
  const worker = new QueueWorker({
    ...{ ...machine, address, redis, timeoutMs, printLine, signal },
    ...{ name: args.text('name'), isOnce: args.flag('once') },
  })
  const kinds = Object.entries(machine.capacity).map(
    ([cluster, count]) => `${clusterWords[cluster as ClusterName]} (${count} at a time)`,
  )
  printLine(
    `worker ${worker.name}, schism ${identifyBuild()}, waits at ${hidePassword(address)} for ${kinds.join(', ')}`,
  )
  await worker.work().finally(() => redis.disconnect())
  if (args.flag('json')) printJson({ name: worker.name, runs: worker.runs })
  else console.log(`worker ${worker.name} played ${worker.runs} runs`)
  return exitCodes.valid
}

const clusters: Readonly<Record<string, ClusterName>> = {
  sim: 'sim',
  docker: 'docker',
  vm: 'vm',
  programs: 'own',
}

const parseClusters = (args: Arguments): readonly ClusterName[] => {
  const words = args.list('cluster')
  return (words.length === 0 ? Object.keys(clusters) : words).map((word) => {
    if (Object.hasOwn(clusters, word)) return clusters[word]!
    throw new UsageError(`--cluster ${word}: expected ${Object.keys(clusters).join(', ')}`)
  })
}
