/** The messages between the view service and the servers. */
import type { Request } from '../shared/store.ts'

/** A view names the primary and its backup. Each new view has a higher number. */
export interface View {
  readonly number: number
  readonly primary: string
  readonly backup: string | null
  /** True if no earlier view stored any data, so the primary starts empty. */
  readonly isFirst: boolean
}

/** A server pings the view service about this often, ms. */
export const PING_MS = 25

export interface Ping {
  /** The number of the view that the server is in; 0 if none. */
  readonly view: number
  /** False for a server that has lost its disk. */
  readonly hasState: boolean
  /** Whether the server is the primary of that view and its backup has received the state. */
  readonly isReady: boolean
}

/** The view service's reply to a ping: the current view, and whether its primary has acknowledged it. */
export interface CurrentView {
  readonly view: View
  readonly acknowledged: boolean
}

/** The state transfer to a new backup. */
export interface StateTransfer {
  readonly view: number
  /** The index of the last log entry that `state` includes. `entries` continue from there. */
  readonly index: number
  readonly state: unknown
  readonly entries: readonly Request[]
}

/** New log entries for the backup. */
export interface ForwardedEntries {
  readonly view: number
  readonly prevIndex: number
  readonly entries: readonly Request[]
  readonly applied: number
}
