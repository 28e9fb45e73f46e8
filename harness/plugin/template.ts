/** Named fault schedules. */

import type { Schedule } from '../../results/contracts/schedule.ts'
import type { Options, OptionValues } from './options.ts'
import type { Random } from './random.ts'
import type { Topology } from './topology.ts'

export interface TemplateContext {
  readonly topology: Topology
  readonly random: Random
}

/** A named fault schedule, known from the literature or from a bug. */
export interface Template<O extends Options = Options> {
  /** One line for `schism list`. */
  readonly summary: string
  /** Its origin: a paper, an issue or a tool. */
  readonly source: string
  /** The user sets them with `--template NAME:key=value,…`. */
  readonly parameters: O
  /** Requirements on the cluster. */
  readonly needs: { readonly nodes?: number; readonly primaries?: true; readonly membership?: true }
  /** Returns the schedule; a pure function. `values` contains every parameter, within its range. */
  schedule(values: OptionValues<O>, context: TemplateContext): Schedule
}
