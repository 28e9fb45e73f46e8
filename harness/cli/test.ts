/** `schism test`: runs a test on a cluster, checks the history and prints the report. */
import { parameterNames } from '../../results/contracts/run-parameters.ts'
import { planTest } from '../commands/test.ts'
import { defineCommand } from './command.ts'
import { createContext, executionOptions } from './execution.ts'
import { repetitionOptions, runAndReport } from './run-jobs.ts'
import { planOption, plugInOptions, resolveStore, storeOption } from './shared-options.ts'
import { parseSystemRequest, systemArgument, systemOptions } from './system-options.ts'

/** Options for ending a run at its first violation. They are not run parameters, so `run.json` does not store them. */
const stopOptions = {
  'stop-on-violation': {
    type: 'flag',
    summary: 'check the run as it goes, and end it at the first violation',
  },
  'keep-cluster': {
    type: 'flag',
    summary: 'after a violation, leave the containers running until "schism clean"',
  },
} as const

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
  common: ['faults', 'workload', 'time-limit', 'backend', 'seed', 'runs', 'nodes', 'rate', 'compose', 'program'],
  examples: [
    ['test --faults slow:api-db:100ms', 'the test file in this folder ("schism init" writes one)'],
    ['test redis-sentinel --workload set --faults partition', 'acknowledged writes are lost'],
    ['test etcd --workload register --faults partition,kill,pause', 'stays linearizable'],
    ['test etcd --template isolate-leader-then-heal:for=5', 'a named fault schedule'],
    [
      'test etcd --option reads=serializable --faults partition --promise linearizable',
      'stale reads break a promise that etcd does not make',
    ],
    ['test raft --backend sim --option bug=RA3 --faults partition --runs 20', 'how often a bug shows'],
    [
      'test --compose docker-compose.yml --service redis --client redis --faults kill',
      'your own services, without code ("schism init compose" writes an example)',
    ],
    [
      'test --program ./my-node --workload broadcast --nodes 5 --faults partition',
      'a Maelstrom program ("schism init program" writes one)',
    ],
    ['test --hosts a:5432,b:5432 --client postgres --workload list-append', 'servers that already run'],
    ['test ./my-system.ts --faults partition', 'your own system ("schism init system" writes an example)'],
  ],
  async run(args, signal) {
    const context = createContext(args, resolveStore(args), signal)
    const request = {
      ...parseSystemRequest(args),
      runs: args.runs,
      budgetMs: args.budget,
      stopOnViolation: args['stop-on-violation'],
      keepCluster: args['keep-cluster'],
    }
    return [await runAndReport(args, await planTest(request, context), context)]
  },
})
