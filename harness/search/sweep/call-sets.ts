/**
 * Chooses the small sets of calls of a systematic search. They come from a sample: a short run of the workload without
 * faults. Each set has one call under test, with the calls that prepare its state, those that may race with it, and
 * those that look at the result. No call is invented, and each stays with its client.
 */
import type { RecordedOperation } from '../../plugin/recording.ts'
import { findLeast } from '../hunt/find-least.ts'
import { findSetupCalls } from '../minimize/reductions.ts'
import { isOrigin, isRepeat, listValueFeatures, MIN_RELATED_SCORE, scoreRelation } from './relations.ts'

type Call = RecordedOperation

interface Rival {
  readonly call: Call
  readonly isRelated: boolean
  /** Set if their race belongs to the first level, as that of a call with itself does. */
  readonly isBasic?: true
}

export interface CallSet {
  /** When the system began to serve the sample, s. A program may first have to elect a leader. */
  readonly readyS: number
  readonly before: readonly Call[]
  readonly call: Call
  /** For each `f`, the call of another client that is likeliest to touch the same thing. */
  readonly rivals: readonly Rival[]
  /** The steps of a visit that need its result. They can only race with the work that follows its answer. */
  readonly followers?: CallSet['rivals']
  /** A retry, if the sample has one of this call, and reads. */
  readonly after: readonly Call[]
  /** The system idles for this long, s, just before the call with this position in `before` and `call`. */
  readonly idle?: { readonly nth: number; readonly for: number; readonly beforeSetup?: true }
  /** Sets of several visits with the same scope share their cases (`shared-steps.ts`). */
  readonly scope?: string
  /** Changes if the call under test sends or causes other requests. */
  readonly code?: string
  /** 0 if the set is the first with its `f`, and more the less it adds to the sets before it. */
  readonly rank: number
}

/** A call that needs more calls before it is no small test. */
const MAX_BEFORE = 8
const MAX_SETS = 40

const findBest = <T>(items: readonly T[], score: (item: T) => number): T => findLeast(items, (item) => -score(item))

const groupByF = (calls: readonly Call[]): readonly (readonly Call[])[] =>
  [...new Set(calls.map(({ f }) => f))].map((name) => calls.filter(({ f }) => f === name))

/** The first set with a request gets its faults, and a lost answer matters most to a call that is then retried. */
const countRetries = ({ call, after }: CallSet): number => after.filter(({ f }) => f === call.f).length

/** Whether the call under test follows a different call with the same `f` and key. */
export const isOverwrite = ({ before, call }: CallSet): boolean => {
  const last = before.at(-1)
  return call.key !== undefined && last?.f === call.f && !isRepeat(last, call)
}

export class SampledRun {
  private readonly calls: readonly Call[]
  private readonly setUp: readonly Call[]
  private readonly readyS: number

  /** @param safe the `f` of each call without side effects */
  constructor(
    recorded: readonly RecordedOperation[],
    private readonly safe: readonly string[],
  ) {
    const firstOk = recorded.find(({ outcome }) => outcome === 'ok')
    const wasRefused = recorded.some(({ outcome, endS }) => outcome !== 'ok' && endS <= (firstOk?.at ?? 0))
    this.readyS = wasRefused ? firstOk!.at : 0
    const calls = recorded.filter(({ at }) => at >= this.readyS)
    this.calls = calls
    this.setUp = calls.length === 0 ? [] : (findSetupCalls(calls) as readonly Call[])
  }

  isRead({ f }: Call): boolean {
    return this.safe.includes(f)
  }

  /** Chooses sets until no call of the sample adds anything new, the most novel first. */
  chooseSets(): readonly CallSet[] {
    // A read of nothing shows little, so a read after one write comes first.
    const measure = ({ before, call }: CallSet): number =>
      before.length === 0 && this.isRead(call) ? 1.5 : before.length
    let left = this.calls
      .map((call) => this.surround(call))
      .filter(({ before }) => before.length <= MAX_BEFORE + this.setUp.length)
      .toSorted((a, b) => measure(a) - measure(b) || countRetries(b) - countRetries(a))
      .map((set) => ({ set, features: listFeatures(set) }))
    const chosen: CallSet[] = []
    while (chosen.length < MAX_SETS && left.length > 0) {
      const best = findLeast(left, ({ features }) => Math.min(...features.values()))
      chosen.push({ ...best.set, rank: Math.min(...best.features.values()) })
      const covered = [...best.features.keys()]
      for (const { features } of left) for (const feature of covered) features.delete(feature)
      left = left.filter(({ features }) => features.size > 0)
    }
    return chosen
  }

  /** If a set's call has succeeded only in the sample, returns the set with all earlier writes. */
  repair(set: CallSet, replayed: readonly Call[]): CallSet | undefined {
    const before = this.listEarlierWrites(set.call)
    const isUnprepared = set.call.outcome === 'ok' && replayed[set.before.length]?.outcome !== 'ok'
    if (!isUnprepared || before.length <= set.before.length) return undefined
    return { ...set, before, rivals: set.rivals.filter(({ call }) => !before.includes(call)) }
  }

  private surround(call: Call): CallSet {
    const before = this.listPrerequisites(call)
    const score = (other: Call): number =>
      // A call that has failed in the sample probably does nothing.
      scoreRelation(call, other) * (other.outcome === 'ok' ? 1 : 0.5) - Math.abs(other.at - call.at) / 1000
    const others = this.calls.filter(
      (other) => other !== call && !before.includes(other) && !this.setUp.includes(other),
    )
    const possible = others.filter(
      (other) => other.thread !== call.thread && !(this.isRead(call) && this.isRead(other)),
    )
    // Two equal writes hide their order, so an equal call races only as a retry, or if no other call is related.
    const best = groupByF(possible).map((group) =>
      findBest(group, (other) => (isRepeat(call, other) ? MIN_RELATED_SCORE / 3 : score(other))),
    )
    const repeats = this.isRead(call) ? [] : others.filter((other) => isRepeat(call, other))
    const retry = repeats.find((other) => possible.includes(other))
    const rivals = [...new Set([...best, ...(retry ? [retry] : [])])].map((rival) => ({
      call: rival,
      isRelated: scoreRelation(call, rival) >= MIN_RELATED_SCORE,
    }))
    // The final reads of a run cover its keys.
    const reads = call.key === undefined ? this.calls.filter((other) => this.isRead(other)) : []
    const looks = groupByF(reads)
      .map((group) => findBest(group, score))
      .filter((read) => scoreRelation(call, read) >= MIN_RELATED_SCORE)
    return { readyS: this.readyS, before, call, rivals, after: [...repeats.slice(0, 1), ...looks], rank: 0 }
  }

  private listEarlierWrites(call: Call): readonly Call[] {
    return this.calls.filter((other) => other.at < call.at && !this.isRead(other) && other.outcome !== 'fail')
  }

  /** The earlier writes to its key, or else the last related write of each `f`; and the origins of their inputs. */
  private listPrerequisites(call: Call): readonly Call[] {
    const earlier = this.listEarlierWrites(call)
    const related = earlier.filter((other) => scoreRelation(call, other) >= MIN_RELATED_SCORE)
    const chosen = new Set(
      call.key === undefined
        ? groupByF(related.toReversed()).map((group) => findBest(group, (other) => scoreRelation(call, other)))
        : related,
    )
    const origins = new Set([call, ...chosen])
    // An input may also come from a read, or from a call that was refused.
    for (const later of origins)
      for (const other of this.calls) if (other.endS <= later.at && isOrigin(other, later)) origins.add(other)
    origins.delete(call)
    return this.calls.filter((other) => origins.has(other) || (this.setUp.includes(other) && earlier.includes(other)))
  }
}

/** Maps what a set would add to the search to the rank that it then gets. */
const listFeatures = ({ before, call, rivals }: CallSet): Map<string, number> => {
  const { f, key, value, outcome } = call
  const last = before.at(-1)?.f ?? 'nothing'
  const close = rivals.flatMap(({ call: rival }) =>
    scoreRelation(call, rival) >= 2 * MIN_RELATED_SCORE ? [rival.f] : [],
  )
  const features: readonly (readonly [string, number])[] = [
    ['', 0],
    ...listValueFeatures(value).map((trait) => [`with ${trait}`, 0.1] as const),
    ...close.map((rival) => [`against ${rival}`, 0.1] as const),
    [`after ${last}`, 0.1],
    // A system may treat keys differently, as shards do.
    [`of ${key}`, 0.4],
    ...close.map((rival) => [`of ${key} against ${rival}`, 0.4] as const),
    [`of ${key} after ${Math.min(3, before.length)}`, 0.8],
  ]
  return new Map(features.map(([name, rank]) => [`${f} ${outcome} ${name}`, rank + (outcome === 'ok' ? 0 : 0.5)]))
}
