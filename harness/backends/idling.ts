/** How a cluster gets old. */
import type { IdleTime } from '../../checkers/shared/departures.ts'

export interface IdleRequest {
  readonly forS: number
  /** Whether the nodes must not be suspended, whatever that costs. */
  readonly staysAwake: boolean
  readonly signal: AbortSignal
}

export interface Idling {
  /** On virtual time: lets a long time pass at a bounded cost, and lists the timers of the nodes. */
  letIdle?(request: IdleRequest): Promise<IdleTime>
}
