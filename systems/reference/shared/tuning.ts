/**
 * Options for the numbers that systems usually hard-code: batch sizes, buffer sizes and leases. Hunts draw small
 * values, so that short runs reach the code that handles a full batch or an expired lease (FoundationDB calls this
 * "buggify").
 *
 * A correct build must stay valid with every drawn value. A batch must therefore be large enough to drain the backlog
 * of a run at 300 operations per second within the quiet time. Otherwise a hunt reports a false `no-progress`.
 */
import type { Option } from '../../../harness/index.ts'

/**
 * Declares an integer option. Half of a hunt's runs use `usual`, which is the default, and the others use one of
 * `small`.
 */
export const tuningOption = (summary: string, usual: number, ...small: readonly number[]) =>
  ({
    type: 'integer',
    summary,
    min: Math.min(...small),
    max: 10_000,
    default: usual,
    drawn: small.flatMap((value) => [value, usual]),
  }) as const satisfies Option

/** Declares the `batch` option. */
export const batchOption = (usual: number, ...small: readonly number[]) =>
  tuningOption('maximum number of log entries in one message', usual, ...small)

/** Declares the `lease-ms` option. */
export const leaseOption = (usual: number, ...short: readonly number[]) =>
  ({
    ...tuningOption('duration of a lease', usual, ...short),
    unit: 'ms',
  }) as const satisfies Option
