/** The result of a call, and the error that carries it when the call fails. */
import type { RunSize } from '../../../results/contracts/finding.ts'
import { listErrorReasons, type Outcome, type Reason } from '../../../results/contracts/outcome.ts'
import type { FoundAnomaly } from '../../../results/contracts/run.ts'
import type { KeptNode } from '../../backends/cluster.ts'

export interface Result {
  /**
   * Whether the call succeeded: the runs were valid, the expected violation occurred, or `shrink` produced a finding.
   * It is always false without a verdict. You see false only with `reject: false`, or in a `RunError`.
   */
  readonly passed: boolean
  /** The outcome of the runs, regardless of `expect`. Only `valid` means that the system kept its promise. */
  readonly outcome: Outcome
  /** The anomalies of the run in `folder`, each with the operations that prove it. */
  readonly anomalies: readonly FoundAnomaly[]
  /** Why runs have no verdict, and other errors; worst first. Match on the codes, because the messages may change. */
  readonly reasons: readonly Reason[]
  /** What the command line would print: the proof, the report's path, and the command that repeats the run. */
  readonly text: string
  /** Absolute path of the folder of the worst run, or of the minimized one. A hunt without a violation has none. */
  readonly folder?: string
  /** Absolute path of that run's HTML report. */
  readonly report?: string
  /** The runs that have ended, ordered by seed, without those of the minimizer. */
  readonly runs: readonly { readonly seed: number; readonly outcome: Outcome }[]
  /** The minimized run of `hunt` or `shrink`. */
  readonly finding?: Finding
  /** The nodes that were left running because of `keepCluster`. */
  readonly kept?: readonly KeptNode[]
}

/** A minimized violation that `replay` executes again. */
export interface Finding {
  /**
   * The absolute path of the finding: with `keep` its file there (a folder for a seeded bug), or else its run's folder.
   */
  readonly folder: string
  /** The type of the anomaly, such as `lost`. */
  readonly anomaly: string
  readonly before: RunSize
  readonly after: RunSize
}

const describeFailure = ({ outcome, reasons, anomalies }: Result): string =>
  ({
    violation: [
      'the system broke its promise',
      ...anomalies.slice(0, 1).map(({ type }) => `found ${type}`),
      ...listErrorReasons({ reasons })
        .slice(0, 1)
        .map(({ message }) => `also an error: ${message}`),
    ].join('; '),
    unknown: 'there is no verdict, so nothing is proven',
    error: 'there is no verdict, because of an error',
    interrupted: 'it was aborted before it had a verdict',
    valid: 'the expected violation did not occur',
  })[outcome]

/**
 * A call did not pass. The message has the proof or the reason, and the path of the report.
 * @example
 * ```ts
 * import assert from 'node:assert'
 * import { RunError, runTest } from 'schism'
 *
 * const error = await runTest({ system: 'raft', signal: AbortSignal.abort() }).catch((error) => error)
 * assert(error instanceof RunError)
 * assert.equal(error.result.outcome, 'interrupted')
 * ```
 */
export class RunError extends Error {
  override readonly name = 'RunError'
  /**
   * The result of the failed call. It is not enumerable, because test runners would print all of it below the message.
   */
  declare readonly result: Result

  /** @param call the name of the function that failed */
  constructor(call: string, result: Result) {
    super(`${call}: ${describeFailure(result)}\n\n${result.text}`)
    Object.defineProperty(this, 'result', { value: result })
  }
}
