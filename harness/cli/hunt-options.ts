/** Options shared by `schism hunt` and `schism campaign`. */
import { parameterNames } from '../../results/run-parameters.ts'
import type { HuntRequest } from '../commands/open-hunt.ts'
import type { Arguments } from './command.ts'
import { executionOptions } from './execution.ts'
import {
  budgetOption,
  minimizeOptions,
  planOption,
  plugInOptions,
  runsOption,
  storeOption,
} from './shared-options.ts'
import { parseSystemRequest, type systemArgument, systemOptions } from './system-options.ts'

const DRAWN = 'random for each run'

/** The run parameters of a hunt, with the help text for each default that differs from `schism test`. */
export const huntParameters = {
  ...Object.fromEntries(parameterNames.map((name) => [name, undefined])),
  workload: DRAWN,
  faults: DRAWN,
  nodes: DRAWN,
  rate: DRAWN,
  concurrency: DRAWN,
  placement: DRAWN,
  faultIntervalS: DRAWN,
  backend: 'sim for reference systems, otherwise virtual-time, or docker where that does not work',
  timeLimitS: '10s in the simulation; otherwise 20s, or more if failovers are slow',
  quietTimeS: 'a few seconds, which are added to the time limit',
  operationTimeoutMs: '2s',
  seed: '1',
}

export const huntOptions = {
  ...systemOptions,
  ...plugInOptions,
  ...planOption,
  ...minimizeOptions,
  runs: runsOption,
  'without-faults': {
    type: 'text',
    repeats: 'option',
    summary: 'draw all faults but these, such as those that the system does not promise to survive',
    group: 'search',
  } as const,
  budget: {
    ...budgetOption,
    usually:
      '60s; on virtual time and for programs 5m, in containers 10m; none if the number of runs is given',
  },
  ...executionOptions,
  ...storeOption,
}

type HuntArguments = Arguments<typeof systemArgument & typeof huntOptions>

/** Converts the arguments of `hunt` or `campaign` to a request. @throws UsageError */
export const parseHuntRequest = (args: HuntArguments): HuntRequest => ({
  ...parseSystemRequest(args),
  runs: args.runs,
  budgetMs: args.budget,
  shrinkMs: args.shrink,
  shrinkRuns: args['shrink-runs'],
  keep: args.keep,
  withoutFaults: args['without-faults']?.flatMap((names) => names.split(',')),
})
