/** What a fault does, in the terms that the engine, the checkers and the reports read instead of its name or plan. */
import { fieldsOf } from '../core/js-values.ts'

/** The effects of one episode. Most faults have none of them. */
export type FaultEffects = {
  /**
   * The targets lose their unsynced writes. With `possible`, the fault counts as installed before the power has failed,
   * so it may never fail.
   */
  readonly powerFailure?: 'certain' | 'possible'
  /** The fault changes clocks. It sets them this far ahead; 0 if it only changes their speed. */
  readonly clockShiftMs?: number
  /** Calls on the targets' data folder fail, because the disk is `full` or because it is `broken`. */
  readonly diskError?: 'full' | 'broken'
  /** No call of a living process fails, so the fault's `harm` excuses only an orderly exit. */
  readonly failsNoCall?: true
  /** The fault makes links or disks slower, which only makes likelier what can always happen. */
  readonly slows?: 'links' | 'disk'
  /** The targets freeze. To its peers, such a node is a link that accepts connections and never answers. */
  readonly freezes?: true
  /** The fault holds something back until it is healed, and loses nothing. */
  readonly onlyDelays?: true
  /** The fault may exceed what the system claims to survive, because the user has asked for that. */
  readonly isForced?: true
  /** The fault acts at a request that begins with these words. */
  readonly atRequest?: string
  /** The fault acts at one system call, which its evidence names. */
  readonly atSystemCall?: true
  /** The episode is an operator's command, which the system may refuse. Its evidence then has `changesNothing`. */
  readonly isCommand?: true
}

/** A change of a file that was not synced when the power failed. Its `fate` is `kept`, `torn` or `lost`. */
export type UnsyncedChange = Readonly<Record<'action' | 'file' | 'detail' | 'fate', string>>

/** What a power failure may record, in its `done` or in the `details` of its evidence. */
export type PowerLosses = {
  readonly losses: readonly {
    readonly node: string
    /** The node has never changed its data folder, so it had nothing to lose. */
    readonly isUnused?: boolean
    /** Known only if the plan has chosen the changes that survive. */
    readonly changes?: readonly UnsyncedChange[]
  }[]
}

/** What a fault at a request records in its `done`. `hit` is null if the request never came. */
export type RequestHit = { readonly hit: { readonly from: string; readonly to: string; readonly name?: string } | null }

type Records = { readonly done: unknown; readonly evidence: { readonly details?: unknown } | undefined }

/** A history may come from anywhere, so these readers trust no field to have its type. */
const readFields = <T>(value: unknown) => fieldsOf(value) as Record<keyof T, unknown>

const toList = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : [])

/** The nodes that have lost power in an episode. */
export const readPowerLosses = ({ done, evidence }: Records): readonly Required<PowerLosses['losses'][number]>[] =>
  toList(readFields<PowerLosses>(done).losses ?? readFields<PowerLosses>(evidence?.details).losses).map((loss) => {
    const { node, isUnused, changes } = readFields<PowerLosses['losses'][number]>(loss)
    return { node: String(node), isUnused: Boolean(isUnused), changes: toList(changes).map(readChange) }
  })

const readChange = (change: unknown): UnsyncedChange => {
  const { action, file, detail, fate } = readFields<UnsyncedChange>(change)
  return { action: String(action), file: String(file), detail: String(detail), fate: String(fate) }
}

/** The request that an episode has hit. */
export const readRequestHit = ({ done }: Records): RequestHit['hit'] => {
  const { hit } = readFields<RequestHit>(done)
  const { from, to, name } = readFields<NonNullable<RequestHit['hit']>>(hit)
  return hit ? { from: String(from), to: String(to), ...(name != null && { name: String(name) }) } : null
}
