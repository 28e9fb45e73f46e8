/** The options of ZooKeeper. */
import type { Options, OptionValues } from '../../harness/index.ts'
import { recipeOptions } from '../shared/znodes.ts'

export const zookeeperOptions = {
  ...recipeOptions,
  watches: {
    type: 'choice',
    summary: 'persistent: one persistent watch for each session; mixed: also a one-time watch of the same znode',
    choices: ['persistent', 'mixed'],
    default: 'persistent',
    drawn: ['persistent', 'mixed'],
  },
  'tick-time-ms': {
    type: 'integer',
    summary: 'tickTime; a silent leader is replaced after 5 ticks (default of ZooKeeper: 2000)',
    unit: 'ms',
    min: 10,
    max: 60_000,
    default: 1000,
  },
} as const satisfies Options

export type ZookeeperOptions = OptionValues<typeof zookeeperOptions>
