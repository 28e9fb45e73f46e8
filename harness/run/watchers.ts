/** Watches the leaders, the clocks and the logs of a cluster during a run. */

import type { RunRecord } from '../../results/run.ts'
import { waitsFor } from '../backends/needs.ts'
import { type Clock, milliseconds, sleep } from '../base/clock.ts'
import type { Recorder } from '../base/recorder.ts'
import type { ClockReading } from '../plugin/capabilities/clocks.ts'
import type { Cluster } from '../plugin/cluster.ts'
import type { Triggers } from './schedule/triggers.ts'

/** Interval for asking the system for its leader; ms. */
const LEADERS_MS = 250

/** Interval for reading the nodes' clocks in a run that skews them; ms. */
const CLOCKS_MS = 1000

export interface WatchContext {
  readonly cluster: Cluster
  readonly clock: Clock
  readonly recorder: Recorder
  /** Ends the watching. */
  readonly signal: AbortSignal
}

/** Passes the nodes' output and messages to the triggers that wait for them. @returns a function that stops it */
export const followNodes = async (
  { logs, messageEvents }: Cluster,
  schedule: RunRecord['schedule'],
  triggers: Triggers,
): Promise<() => void> => {
  const stops: (() => void)[] = []
  // A backend that lacks one of these capabilities has refused the schedule.
  if (waitsFor(schedule, 'send', 'receive'))
    stops.push(messageEvents!.follow((event) => triggers.handleMessage(event)))
  if (waitsFor(schedule, 'log')) stops.push(await logs!.follow((line) => triggers.handleLine(line)))
  return () => {
    for (const stop of stops) stop()
  }
}

/** Records every change of leader. */
export const watchLeaders = async (context: WatchContext): Promise<void> => {
  const { cluster, clock, recorder, signal } = context
  let known = ''
  while (!signal.aborted) {
    const primaries = (await cluster.primaries().catch(() => [])).toSorted()
    if (signal.aborted) return
    if (primaries.join() !== known) recorder.recordObservation({ kind: 'primaries', primaries })
    known = primaries.join()
    await sleep(clock, milliseconds(LEADERS_MS), signal)
  }
}

/** Records the nodes' clock offsets. */
export const watchClocks = async (context: WatchContext): Promise<void> => {
  const { cluster, clock, recorder, signal } = context
  const names = cluster.nodes.map(({ name }) => name)
  while (!signal.aborted) {
    const offsets = await measureClockOffsets(cluster, names).catch(() => ({}))
    if (signal.aborted) return
    recorder.recordObservation({ kind: 'clock', offsets })
    await sleep(clock, milliseconds(CLOCKS_MS), signal)
  }
}

/** Returns one offset per node, in ms: that of the process whose clock is furthest from the host's. */
const measureClockOffsets = async (
  cluster: Cluster,
  nodes: readonly string[],
): Promise<Readonly<Record<string, number>>> => {
  const readings = await cluster.clocks!.read(nodes)
  const furthest = (read: readonly ClockReading[]): number =>
    read.reduce(
      (worst, { offsetMs }) => (Math.abs(offsetMs) > Math.abs(worst) ? offsetMs : worst),
      0,
    )
  return Object.fromEntries(
    nodes.flatMap((node) => {
      const read = readings[node]!
      return read.length === 0 ? [] : [[node, Math.round(furthest(read) * 1000) / 1000]]
    }),
  )
}
