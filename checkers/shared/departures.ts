/** Observations of the ways in which a run departs from the user's real deployment. */
import type { ExcuseName } from '../core/excuses.ts'

export type Departure =
  /** The parts of the user's deployment that schism does not run. */
  | { readonly kind: 'omitted'; readonly parts: readonly string[] }
  /** What the run lacks, although a failure may depend on it. There is at least one part. */
  | { readonly kind: 'left-out'; readonly excuse: ExcuseName; readonly parts: readonly string[] }
  /**
   * The nodes of a program have written these files outside their data folders. `inherited` are the files of the user
   * from which a node may have taken its data.
   */
  | { readonly kind: 'outside-files'; readonly files: readonly string[]; readonly inherited: readonly string[] }
