/** The options of Tarantool. */
import type { Options, OptionValues } from '../../harness/index.ts'

export const tarantoolOptions = {
  reads: {
    type: 'choice',
    summary:
      'primary: read from the primary; confirmed: also write, and so wait for earlier transactions; own: ' +
      "read from the client's own instance",
    choices: ['primary', 'confirmed', 'own'],
    default: 'primary',
  },
  'synchro-timeout-ms': {
    type: 'integer',
    summary:
      'time after which the primary rolls back a transaction that no majority has (the default of Tarantool: 5000)',
    unit: 'ms',
    min: 1,
    max: 3_600_000,
    default: 1000,
  },
} as const satisfies Options

export type TarantoolOptions = OptionValues<typeof tarantoolOptions>
