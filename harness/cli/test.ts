/** `schism test`: runs a test on a cluster, checks the history and prints the report. */
import { LARGEST_SEED, parameterNames } from '../../results/run-parameters.ts'
import type { Job } from '../executor/executor.ts'
import { planRun } from '../run/plan.ts'
import { makeRequest, readFinding } from '../run/request.ts'
import { chooseCluster } from '../user-systems/resolve.ts'
import { defineCommand, warn } from './command.ts'
import { createProgress, executionOptions, hasEngine, withExecution } from './execution.ts'
import { repetitionOptions, runAndReport } from './run-jobs.ts'
import {
  planOption,
  plugInOptions,
  plugInOptionsOf,
  storeOf,
  storeOption,
} from './shared-options.ts'
import { describeKept, readStopOptions, stopOptions } from './stop-options.ts'
import { loadGivenSystem, systemArgument, systemOptions } from './system-options.ts'

export const testCommand = defineCommand({
  positional: systemArgument,
  parameters: Object.fromEntries(parameterNames.map((name) => [name, undefined])),
  options: {
    ...systemOptions,
    ...plugInOptions,
    ...planOption,
    ...repetitionOptions,
    ...stopOptions,
    ...executionOptions,
    ...storeOption,
  },
  examples: [
    ['test redis-sentinel --workload set --faults partition', 'acknowledged writes are lost'],
    ['test etcd --workload register --faults partition,kill,pause', 'stays linearizable'],
    ['test etcd --template isolate-leader-then-heal:for=5', 'a named fault schedule'],
    [
      'test etcd --option reads=serializable --faults partition --promise linearizable',
      'stale reads break a promise that etcd does not make',
    ],
    ['test raft --cluster sim --bug RA3 --faults partition --runs 20', 'how often a bug shows'],
    [
      'test --compose docker-compose.yml --service redis --client redis --faults kill',
      'your own services, without code ("schism init compose" writes an example)',
    ],
    [
      'test --program ./my-node --workload broadcast --nodes 5 --faults partition',
      'a Maelstrom program ("schism init program" writes one)',
    ],
    [
      'test --hosts a:5432,b:5432 --client postgres --workload list-append',
      'servers that already run',
    ],
    [
      'test ./my-system.ts --faults partition',
      'your own system ("schism init system" writes an example)',
    ],
  ],
  async run(args, signal) {
    const { parameters, plan: planFile, runs: count = 1 } = args
    const system = await loadGivenSystem(args)
    const isOfMachine = planFile !== undefined && readFinding(planFile)?.machine !== undefined
    const asked = parameters.cluster ?? (isOfMachine ? 'vm' : undefined)
    const cluster = await chooseCluster(system, asked, async () => !(await hasEngine(args)))
    const onViolation = readStopOptions(args, cluster, count)
    const options = plugInOptionsOf(args)
    const request = makeRequest({ system, cluster, parameters, options, planFile, warn })
    const planNth = (nth: number) =>
      planRun({ ...request, seed: (request.seed + nth) % (LARGEST_SEED + 1) }, system.catalog)
    const run = planNth(0)
    for (const fault of cluster === 'programs' ? (parameters.faults ?? []) : [])
      if (run.nodes === 1 && !run.faults.includes(fault))
        warn(`${fault} is left out: a single node has no links to other nodes`)
    const jobs = function* (): Generator<Job> {
      for (let nth = 0; nth < count; nth++) {
        const spec = planNth(nth)
        yield { spec, keep: 'always', command: spec.command, ...(onViolation && { onViolation }) }
      }
    }
    const progress = createProgress(args)
    for (const remark of system.remarks) progress.printLine(remark)
    const session = {
      title: `schism test ${run.system}`,
      runs: [run],
      store: storeOf(args),
      progress,
    }
    return withExecution(args, session, async (execution) => [
      await runAndReport(args, {
        run,
        jobs: jobs(),
        count,
        execution,
        progress,
        signal,
        review: describeKept,
      }),
    ])
  },
})
