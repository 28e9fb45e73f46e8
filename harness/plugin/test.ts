/** A user's test of an application, as `defineTest` of `schism/test` returns it. */
import type { OptionDeclaration } from '../../checkers/core/options.ts'
import type { RunParameters } from '../../results/contracts/run-parameters.ts'
import type { ComposeSystem } from '../../results/contracts/user-system.ts'
import type { Protocol } from './protocol.ts'
import type { Workload } from './workload.ts'

/** The call with which a reference moves the counters of the databases ahead. */
export const SHIFT_COUNTERS = '$shift-counters'

/** What a test needs from its backend. */
export interface BackendNeeds {
  /** What must be repeated from a snapshot, as a noun for the message of a backend that has none. */
  readonly repeats?: string
  /** Set if a recording must have each change of a file, on all nodes. */
  readonly recordsFileChanges?: true
}

/** A workload that brings its own system and client. */
export interface Test extends Workload {
  /** Its paths are relative to the test's file. */
  readonly services: Pick<ComposeSystem, 'compose'> & Partial<ComposeSystem> & { readonly jobs?: readonly string[] }
  /** The parameters that the file sets. The command line overrides them. */
  readonly parameters: Partial<RunParameters>
  /** The defaults of a single run, where they differ from those of other tests. */
  readonly defaults?: Partial<RunParameters>
  readonly needs?: BackendNeeds
  /** A test with `visits` also has the option `visit`, which chooses that of a run. */
  readonly options: Workload['options'] & {
    readonly settle: OptionDeclaration & { type: 'duration'; default: number }
  }
  readonly hasOwnSettleTime: boolean
  readonly outsideHosts: readonly string[]
  readonly protocol: Protocol
  /** The same test with other `visits`. `schism init` tries its drafts with it. */
  withVisits(visits: Readonly<Record<string, object>>): Test
}
