/**
 * Finds the rare moments of a replicated system in recorded runs: a sync of a file that it seldom syncs, or a request
 * that its nodes send only around faults. Snapshots, their transfer, compactions and votes all look like that, whatever
 * the system calls them.
 */
import type { RunRecord } from '../../../results/run.ts'
import type { PlannedEpisode } from '../../../results/schedule.ts'
import { maskIds } from '../../base/mask-ids.ts'
import type { Random } from '../../plugin/random.ts'
import type { RecordedEvent, Recording } from '../../plugin/recording.ts'
import { listReplicas } from '../../run/schedule/topology.ts'

export interface RecordedEventPoint {
  readonly run: RunRecord
  readonly recording: Recording
  /** Is the same for similar moments, as in `sync of snapshots/#/state.bin, after a fault`. */
  readonly kind: string
  /** The node that syncs, or that gets the request. */
  readonly node: string
  /** Seconds from the start of the main phase. */
  readonly at: number
}

/** `name` is the kind without its context. */
type Candidate = RecordedEventPoint & {
  readonly name: string
  readonly type: RecordedEvent['type']
}

/** An event is rare if it makes up at most this share of the syncs, or of the requests. */
const RARE_SHARE = 0.05
/** The first bytes of a binary message also vary with its contents. A real kind of request comes again. */
const MIN_REQUESTS = 3
/** Before this many writes, a fault has little to lose. */
const MIN_CALLS = 10
/** For this long after its heal, a fault is the likely cause of a rare event, s. */
const AFTERMATH_S = 1
/** Each kept moment keeps the recording of its run in memory. */
const KEPT_RUNS = 4

const CALM = 'without a fault'

const nameEvent = (event: RecordedEvent, replicas: readonly string[]) => {
  if (event.type === 'sync' && replicas.includes(event.node))
    return { name: `sync of ${maskIds(event.file) || 'the data folder'}`, node: event.node }
  if (event.type === 'request' && [event.from, event.to].every((end) => replicas.includes(end)))
    return { name: `request ${maskIds(event.words)}`, node: event.to }
  return undefined
}

/**
 * A node writes a snapshot in the same way whether it has taken or received it. Only the faults around it tell these
 * apart.
 */
const nameContext = (episodes: readonly PlannedEpisode[], time: number): string => {
  const ends = episodes
    .filter(({ at = 0, fault }) => at <= time && fault !== 'slow')
    .map(({ at = 0, for: length }) => at + length)
  if (ends.some((end) => end <= time && time < end + AFTERMATH_S)) return 'after a fault'
  return ends.some((end) => time < end) ? 'during a fault' : CALM
}

/**
 * Whether a run can be cut at this time. The episodes before it must have known times, and none may still wait for its
 * event.
 */
const canCut = (episodes: readonly PlannedEpisode[], time: number): boolean =>
  episodes.every(({ at, for: length, aim, until }) => {
    if (at === undefined || until !== undefined) return false
    return aim === undefined || time < at || at + length < time
  })

export class RareEventFinder {
  /** How often each type of event, each name and each kind has occurred in all recorded runs. */
  private readonly counts = new Map<string, number>()
  private readonly tries = new Map<string, number>()
  /** For each of the last runs, its first moment of each kind. The first is the cheapest to reach again. */
  private readonly runs: Candidate[][] = []

  learn(run: RunRecord, recording: Recording): void {
    const { episodes } = run.schedule
    const replicas = listReplicas(run.members)
    const fromS = recording.calls.filter(({ outcome }) => outcome === 'ok')[MIN_CALLS]?.endS
    const lastS = recording.calls.at(-1)?.at ?? 0
    const firsts = new Map<string, Candidate>()
    for (const event of recording.events) {
      const { at, type } = event
      const named = at > 0 && at < lastS ? nameEvent(event, replicas) : undefined
      if (named === undefined) continue
      const kind = `${named.name}, ${nameContext(episodes, at)}`
      for (const key of [type, named.name, kind]) this.counts.set(key, this.count(key) + 1)
      if (!firsts.has(kind) && at > (fromS ?? Infinity) && canCut(episodes, at))
        firsts.set(kind, { ...named, run, recording, kind, type, at })
    }
    this.runs.push([...firsts.values()])
    if (this.runs.length > KEPT_RUNS) this.runs.shift()
  }

  /**
   * Returns a moment of the rare kind that has been taken least often. Syncs go before requests, which vary far more.
   * Early moments go before late ones, because each continuation repeats schism's own part of the beginning.
   */
  take(random: Random): RecordedEventPoint | undefined {
    const rank = ({ kind, name, type, at, run }: Candidate): number =>
      (this.tries.get(kind) ?? 0) +
      (this.tries.get(name) ?? 0) / 2 +
      (type === 'sync' ? 0 : 1 + (this.tries.get(type) ?? 0) / 2) +
      (2 * at) / run.timeLimitS
    const [best] = random
      .shuffle(this.runs.flat())
      .filter((one) => this.isRare(one))
      .toSorted((a, b) => rank(a) - rank(b))
    if (best === undefined) return undefined
    for (const key of [best.kind, best.name, best.type]) this.tries.set(key, (this.tries.get(key) ?? 0) + 1)
    return best
  }

  private isRare({ name, type }: Candidate): boolean {
    if (this.count(name) > RARE_SHARE * this.count(type)) return false
    return type === 'sync' || (this.count(name) >= MIN_REQUESTS && this.count(`${name}, ${CALM}`) === 0)
  }

  private count(key: string): number {
    return this.counts.get(key) ?? 0
  }
}
