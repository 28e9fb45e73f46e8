/** The options of a Maelstrom program. They configure its network and its start. */
import type { Options, OptionValues } from '../../../plugin/options.ts'

export const programOptions = {
  latency: {
    type: 'number',
    summary: 'mean latency of messages between servers',
    unit: 'ms',
    min: 0,
    max: 60_000,
    default: 0,
  },
  'latency-dist': {
    type: 'choice',
    summary: 'distribution of the latency',
    choices: ['constant', 'uniform', 'exponential'],
    default: 'constant',
  },
  'init-ms': {
    type: 'integer',
    summary: 'time that a node has to start and to answer init',
    unit: 'ms',
    min: 1,
    max: 3_600_000,
    default: 20_000,
  },
} as const satisfies Options

export type ProgramOptions = OptionValues<typeof programOptions>
