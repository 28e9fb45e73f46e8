/** The progress events of a call such as `runTest`. */
import type { Outcome } from '../../../results/contracts/outcome.ts'

/**
 * Progress of a call. Several runs may take place at the same time, and `seed` tells them apart. The simulations of a
 * hunt or of the minimizer stay in memory, and send only `run-start` and `run-end`.
 */
export type RunEvent =
  | { readonly type: 'run-start'; readonly seed: number; readonly workload: string }
  | { readonly type: 'run-end'; readonly seed: number; readonly outcome: Outcome }
  /**
   * A run enters a phase. In `main`, clients and faults run; in `recovery`, faults are healed; `final` has the last
   * reads.
   */
  | {
      readonly type: 'phase'
      readonly seed: number
      readonly phase: 'main' | 'recovery' | 'final' | 'end'
    }
  /**
   * A fault was injected or healed. `evidence` is what schism measured afterwards; `error` is set if the step failed.
   */
  | {
      readonly type: 'fault-injected'
      readonly seed: number
      readonly fault: string
      readonly nodes: readonly string[]
      readonly evidence: string
      readonly error?: string
    }
  | {
      readonly type: 'fault-healed'
      readonly seed: number
      readonly fault: string
      readonly evidence: string
      readonly error?: string
    }
  /** The nodes that currently report themselves as leader. */
  | { readonly type: 'leaders'; readonly seed: number; readonly nodes: readonly string[] }
  /** The run with this seed has a violation. All runs from now on try to make it smaller. */
  | { readonly type: 'minimizing'; readonly seed: number; readonly anomaly: string }
  /**
   * A human-readable line. `progress`: a step such as building an image; `warning`: the command line would print it
   * even with `--quiet`; `output`: your own files printed it.
   */
  | { readonly type: 'progress' | 'warning' | 'output'; readonly message: string }
