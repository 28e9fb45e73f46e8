/** What a run does about the connections that a power failure has left half open, once the faults have ended. */
import type { RunRecord } from '../../results/contracts/run.ts'
import type { RunningCluster } from '../backends/cluster.ts'
import type { Idling } from '../backends/idling.ts'
import type { Recorder } from '../base/recorder.ts'
import type { Plan } from '../plugin/workload.ts'
import { allowsExtraWait } from './generators/patience.ts'

/**
 * On virtual time, a node with a half-open connection gets this much more time to recover. It is longer than the usual
 * timeouts of clients that have one, and than a keepalive that the run waits for.
 */
const HALF_OPEN_MS = { extra: 360_000, keepalive: 300_000 }

/** No socket waits this long for its keepalive: Linux allows 32,767 s. */
const MAX_KEEPALIVE_MS = 86_400_000

/** What an experiment grants a node's own timeout: half an hour, and the time in which Linux's keepalives end. */
export const HALF_OPEN_WAITS_S = [1800, 7875] as const

interface HalfOpenContext {
  readonly run: RunRecord
  readonly plan: Pick<Plan, 'hasDeadline'>
  readonly cluster: RunningCluster & Idling
  readonly recorder: Recorder
  readonly interpreter: { disconnect(): Promise<void> }
  readonly signal: AbortSignal
}

/**
 * A correct peer may wait for a long timeout. Linux sends its first keepalive after two hours, and no run can wait for
 * that. A test with a deadline has promised not to need it.
 * @returns how much more time the system gets to recover, ms
 */
export const allowForHalfOpenConnections = async (context: HalfOpenContext): Promise<number> => {
  const { run, plan, cluster, recorder, signal } = context
  const [{ halfOpen }, canWait] = [run.schedule, allowsExtraWait(run)]
  const beyondMs = plan.hasDeadline ? MAX_KEEPALIVE_MS : canWait ? HALF_OPEN_MS.keepalive : 0
  const found = (await cluster.skipKeepalives?.(beyondMs, halfOpen === 'reset')) ?? []
  const parts = found.flatMap(({ node, skippedMs }) =>
    skippedMs === undefined ? [] : `${node} would have waited ${Math.round(skippedMs / 1000)} s`,
  )
  if (parts.length > 0) recorder.recordObservation({ kind: 'left-out', excuse: 'skipped-keepalive', parts })
  const hasDeadline = run.recoveryTimeoutMs !== undefined || run.progress !== undefined
  if (!canWait || hasDeadline || found.length === parts.length) return 0
  cluster.allowLongerRun?.()
  if (typeof halfOpen === 'number') {
    await context.interpreter.disconnect()
    await cluster.letIdle?.({ forS: halfOpen, staysAwake: false, signal })
  }
  const nodes = new Set(found.flatMap(({ node, skippedMs }) => (skippedMs === undefined ? node : [])))
  if (halfOpen === undefined && !plan.hasDeadline) recorder.recordObservation({ kind: 'half-open', nodes: [...nodes] })
  return HALF_OPEN_MS.extra
}
