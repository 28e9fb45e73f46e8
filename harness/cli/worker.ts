/** `schism worker`: executes the runs that other commands put into a queue, until Ctrl-C. */

import { type BackendName, backendNames, testsHosts } from '../../results/contracts/backends.ts'
import { type Conclusion, conclusionFromReason, VALID } from '../../results/contracts/outcome.ts'
import { pluralize } from '../../results/report/text.ts'
import { backends } from '../backends/index.ts'
import { messageOf, UsageError } from '../base/errors.ts'
import { optionRanges } from '../commands/ranges.ts'
import { identifyBuild } from '../executor/queue/inputs.ts'
import { inspectHost } from '../executor/queue/open-queue.ts'
import { awaitRedis, checkAddress, hidePassword } from '../executor/queue/redis.ts'
import { readSigner, SECRET_VARIABLE } from '../executor/queue/signer.ts'
import { QueueWorker } from '../executor/queue/worker.ts'
import { type Arguments, defineCommand, printJson, splitLists } from './command.ts'
import { createProgress } from './execution.ts'
import { budgetOption, jobsOption } from './shared-options.ts'

const options = {
  queue: {
    type: 'text',
    summary: 'Redis of a queue, redis://HOST:PORT; needs the shared secret in $SCHISM_QUEUE_SECRET',
    usually: '$SCHISM_QUEUE',
  },
  'allow-code': {
    type: 'flag',
    summary: 'also run your programs, files and images; anyone with the secret can then run any command here',
  },
  backend: {
    type: 'text',
    summary: 'backends whose runs to take, separated by commas: sim, docker, virtual-time, programs',
    usually: 'all that work here',
    repeats: 'option',
  },
  name: { type: 'text', summary: 'name in messages', usually: 'host name and process id' },
  'run-timeout': {
    ...optionRanges.timeLimit,
    summary: 'end a run that takes longer',
    usually: 'twice its duration, plus minutes for images and checks',
  },
  once: { type: 'flag', summary: 'end when the first command that it works for has ended' },
  ...jobsOption,
  budget: { ...budgetOption, usually: 'none; after it, unfinished runs go back to the queue' },
} as const

export const workerCommand = defineCommand({
  options,
  examples: [
    ['worker --queue redis://queue.internal:6379 --allow-code', 'on each machine, in a checkout of your project'],
    ['worker --queue redis://queue.internal --backend sim --jobs 4', 'four simulations at a time'],
  ],
  interrupted: 'stopping: unfinished runs go back to the queue',
  run: work,
})

async function work(args: Arguments<typeof options>, interrupt: AbortSignal): Promise<readonly Conclusion[]> {
  const address = args.queue ?? process.env.SCHISM_QUEUE
  if (!address) throw new UsageError('expected --queue redis://HOST:PORT')
  checkAddress(address)
  const allowsCode = args['allow-code'] ?? false
  const wanted = parseBackends(splitLists(args.backend), allowsCode)
  const signer = readSigner()
  // Remove the queue's secret from the environment, because tested programs and compose files inherit it.
  delete process.env[SECRET_VARIABLE]
  const timeoutMs = args['run-timeout']
  const budgetMs = args.budget
  const signal = budgetMs ? AbortSignal.any([interrupt, AbortSignal.timeout(budgetMs)]) : interrupt
  const progress = createProgress(args)
  const printLine = (line: string): void => progress.printLine(line)
  const { host, missing } = await inspectHost(wanted, args.jobs)
  for (const line of missing) printLine(line)
  // Clean up first: an earlier worker on this machine may have been killed in the middle of its runs.
  for (const name of wanted.filter((one) => one in host.capacity))
    await backends[name].clean({ all: false }).catch((error: unknown) => printLine(`warning: ${messageOf(error)}`))
  const redis = await awaitRedis(address, signal, printLine)
  if (redis === undefined) return [conclusionFromReason('infrastructure', 'no Redis has answered')]
  const worker = new QueueWorker({
    ...host,
    address,
    redis,
    signer,
    allowsCode,
    timeoutMs,
    printLine,
    signal,
    name: args.name,
    isOnce: args.once ?? false,
  })
  const kinds = Object.entries(host.capacity).map(
    ([backend, count]) => `${backends[backend as BackendName].label} (${count} at a time)`,
  )
  printLine(
    `worker ${worker.name}, schism ${identifyBuild()}, waits at ${hidePassword(address)} for ${kinds.join(', ')}`,
  )
  await worker.work().finally(() => redis.disconnect())
  if (args.json) printJson({ name: worker.name, runs: worker.runs })
  else console.log(`worker ${worker.name} executed ${pluralize(worker.runs, 'run')}`)
  return [VALID]
}

const takeable = backendNames.filter((backend) => !testsHosts({ backend }))

const parseBackends = (words: readonly string[], allowsCode: boolean): readonly BackendName[] => {
  const isAllowed = (name: BackendName) => allowsCode || backends[name].kinds.includes('source')
  if (words.length === 0) return takeable.filter(isAllowed)
  return words.map((word) => {
    const name = takeable.find((one) => one === word)
    if (name === undefined) throw new UsageError(`--backend ${word}: expected ${takeable.join(', ')}`)
    if (!isAllowed(name)) throw new UsageError(`--backend ${word}: expected --allow-code, too`)
    return name
  })
}
