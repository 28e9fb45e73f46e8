/** Watches the leaders, the clocks and the logs of a cluster during a run. */

import type { RunRecord } from '../../results/contracts/run.ts'
import type { RunningCluster } from '../backends/cluster.ts'
import { hasTriggerOfKind, listRequiredAbilities } from '../backends/needs.ts'
import { type Clock, milliseconds, seconds, sleep } from '../base/clock.ts'
import { succeeds } from '../base/promises.ts'
import type { Recorder } from '../base/recorder.ts'
import type { ClockReading } from '../plugin/capabilities/clocks.ts'
import type { Cluster } from '../plugin/cluster.ts'
import type { Fault } from '../plugin/fault.ts'
import type { System } from '../plugin/system.ts'
import type { AnswerTracker } from './answers.ts'
import { LeaderInference } from './leader-inference.ts'
import { aimsAtLeader } from './schedule/targets.ts'
import { listReplicas } from './schedule/topology.ts'
import type { Triggers } from './schedule/triggers.ts'

/** Interval for asking the system for its leader; ms. */
const LEADERS_MS = 250

/** Interval for reading the traffic between the nodes; ms. */
const TRAFFIC_MS = 50
/**
 * A fault waits for a first leader until this long after the start of the run, and for at most this share of the run.
 */
const FIRST_LEADER = { seconds: 6, share: 1 / 3 }
/** A fault on the leader waits this long for a write to confirm a candidate, s. */
const CONFIRMATION_S = 2

/** Interval for reading the nodes' clocks in a run that skews them; ms. */
const CLOCKS_MS = 1000

export interface WatchContext {
  readonly cluster: RunningCluster
  readonly clock: Clock
  readonly recorder: Recorder
  readonly answers: AnswerTracker
  readonly triggers: Triggers
  /** Ends the watching. */
  readonly signal: AbortSignal
}

/** Passes the nodes' output and messages to the triggers that wait for them. @returns a function that stops it */
export const feedNodeTriggers = async (
  { logs, messageEvents }: Cluster,
  schedule: RunRecord['schedule'],
  triggers: Triggers,
): Promise<() => void> => {
  const stops: (() => void)[] = []
  // A backend that lacks one of these capabilities has refused the schedule.
  if (hasTriggerOfKind(schedule, 'send', 'receive'))
    stops.push(messageEvents!.follow((event) => triggers.handleMessage(event)))
  if (hasTriggerOfKind(schedule, 'log')) stops.push(await logs!.follow((line) => triggers.handleLine(line)))
  return () => {
    for (const stop of stops) stop()
  }
}

/**
 * Watches what a run needs. If the system does not report its leader and the schedule aims at it, `primaries` is
 * inferred. `watched` resolves once the signal has ended all watching.
 */
export const watchCluster = (
  context: WatchContext,
  {
    schedule,
    timeLimitS,
    faults,
    system,
  }: Pick<RunRecord, 'schedule' | 'timeLimitS'> & {
    faults: ReadonlyMap<string, Fault>
    system: System
  },
) => {
  const { cluster } = context
  const needs = Object.values(listRequiredAbilities(schedule, faults)).flat()
  const mustInfer = system.primaries === undefined && cluster.readLink && aimsAtLeader(schedule)
  const inferred = mustInfer ? inferLeaders(context, timeLimitS) : undefined
  const watched = Promise.all([
    inferred?.watched,
    system.primaries && watchLeaders(context),
    cluster.clocks && needs.includes('clock') && watchClocks(context),
  ])
  return { watched, primaries: inferred?.primaries ?? (() => cluster.primaries()) }
}

/** Records every change of leader. */
const watchLeaders = async (context: WatchContext): Promise<void> => {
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

/**
 * Records every change of the inferred leader. Returns the promise of that work, and a replacement for
 * `Cluster.primaries`.
 */
const inferLeaders = (context: WatchContext, timeLimitS: number) => {
  const { cluster, clock, recorder, answers, triggers, signal } = context
  const inference = new LeaderInference(listReplicas(cluster.nodes))
  const watch = async (): Promise<void> => {
    while (!signal.aborted) {
      const known = inference.leader
      const uses = await Promise.all(inference.links.map((link) => cluster.readLink!(link)))
      inference.update(uses, clock.now(), answers.lastWriteAt)
      const { leader, candidate } = inference
      triggers.handleCandidate(candidate?.node === leader ? undefined : candidate?.node)
      if (leader !== known && !signal.aborted)
        recorder.recordObservation({ kind: 'primaries', primaries: [leader!], isInferred: true })
      await sleep(clock, milliseconds(TRAFFIC_MS), signal)
    }
  }
  const patientUntil = clock.now() + seconds(Math.min(FIRST_LEADER.seconds, FIRST_LEADER.share * timeLimitS))
  const primaries = async (): Promise<readonly string[]> => {
    const { leader, candidate, busiest } = inference
    if (candidate && candidate.node !== leader && clock.now() < candidate.since + seconds(CONFIRMATION_S)) return []
    if (leader !== undefined) return [leader]
    if (clock.now() < patientUntil) return []
    const message = `the traffic shows no leader, so the busiest node, ${busiest}, stands in for it`
    recorder.recordObservation({ kind: 'warning', message })
    return [busiest]
  }
  // The watch fails only if the cluster does, which the run notices by itself.
  return { watched: succeeds(watch()), primaries }
}

/** Records the nodes' clock offsets. */
const watchClocks = async (context: WatchContext): Promise<void> => {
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
    read.reduce((worst, { offsetMs }) => (Math.abs(offsetMs) > Math.abs(worst) ? offsetMs : worst), 0)
  return Object.fromEntries(
    nodes.flatMap((node) => {
      const read = readings[node]!
      return read.length === 0 ? [] : [[node, Math.round(furthest(read) * 1000) / 1000]]
    }),
  )
}
