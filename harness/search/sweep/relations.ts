/** Compares the calls of a run by their keys and values. It knows no workload. */
import { isDeepStrictEqual } from 'node:util'
import type { Json } from '../../../checkers/shared/fault-events.ts'
import type { PlannedCall } from '../../../results/schedule.ts'
import type { RecordedOperation } from '../../plugin/recording.ts'

/** A number or a text inside a value. `field` is the name of the nearest field around it, and `path` leads there. */
export interface Leaf {
  readonly field: string
  readonly path: string
  readonly value: string | number
}

const findLeaves = (value: Json, field = '', path = ''): readonly Leaf[] => {
  if (typeof value === 'string' || typeof value === 'number') return [{ field, path, value }]
  if (typeof value !== 'object' || value === null) return []
  return Object.entries(value).flatMap(([name, part]) =>
    findLeaves(part, Array.isArray(value) ? field : name, `${path}/${name}`),
  )
}

/** Each call is compared with each other, so a large value counts only with its beginning. */
const MAX_LEAVES = 50
const knownLeaves = new WeakMap<object, readonly Leaf[]>()

export const listLeaves = (value: Json): readonly Leaf[] => {
  if (typeof value !== 'object' || value === null) return findLeaves(value)
  if (!knownLeaves.has(value)) knownLeaves.set(value, findLeaves(value).slice(0, MAX_LEAVES))
  return knownLeaves.get(value)!
}

/** Returns a value in which some numbers and texts are replaced. */
export const replaceLeaves = (value: Json, by: ReadonlyMap<Json, Json>): Json => {
  if (typeof value !== 'object' || value === null) return by.get(value) ?? value
  if (Array.isArray(value)) return value.map((part) => replaceLeaves(part, by))
  const fields = Object.entries(value).map(([name, part]) => [name, replaceLeaves(part, by)])
  return Object.fromEntries(fields)
}

/**
 * Lists what may send a value down another path in the code: its fields, flags and words, and whether a number is zero. IDs and
 * amounts are left out.
 * @example listValueFeatures({ job: 7, delayMs: 0, stages: ['child', 'step'] }) // ['job', 'delayMs=0', 'stages=child', 'stages=step']
 */
export const listValueFeatures = (value: Json, field = ''): readonly string[] => {
  if (Array.isArray(value))
    return [...new Set(value.flatMap((part) => listValueFeatures(part, field)))]
  if (typeof value === 'object' && value !== null)
    return Object.entries(value).flatMap(([name, part]) => listValueFeatures(part, name))
  const isId = typeof value === 'number' ? value !== 0 : /\d|.{25}/.test(`${value}`)
  return [isId ? field : `${field}=${value}`]
}

/** Whether a call repeats another, as a client's retry does. */
export const isRepeat = (one: PlannedCall, other: PlannedCall): boolean =>
  one.f === other.f && one.key === other.key && isDeepStrictEqual(one.value, other.value)

/** A call of the sample. */
export interface SampledCall extends RecordedOperation {
  /** The paths in its value at which calls of its `f` pass on what earlier calls have returned. */
  readonly borrowed: readonly string[]
}

/** What a call has returned without having been given it. */
const listNewLeaves = ({ outcome, value, result }: RecordedOperation): readonly Leaf[] => {
  const given = listLeaves(value).map((leaf) => leaf.value)
  return outcome === 'ok' ? listLeaves(result).filter((leaf) => !given.includes(leaf.value)) : []
}

/** A few small numbers are equal by chance. So a field passes results on only if it does so nearly always, with several values. */
const BORROWING = { share: 0.8, values: 3 }

export const findDataDependencies = (
  calls: readonly RecordedOperation[],
): readonly SampledCall[] => {
  const returned = calls.map((call) => new Set(listNewLeaves(call).map(({ value }) => value)))
  const uses = calls.flatMap(({ f, value, at }) =>
    listLeaves(value).map((leaf) => ({
      ...leaf,
      f,
      isReturned: calls.some(
        (other, place) => other.f !== f && other.endS <= at && returned[place]!.has(leaf.value),
      ),
    })),
  )
  const isBorrowed = (f: string, path: string): boolean => {
    // Only the first use of a value counts, because reads return what was written.
    const all = uses
      .filter((use) => use.f === f && use.path === path)
      .filter((use, place, own) => own.findIndex(({ value }) => value === use.value) === place)
    const values = all.flatMap(({ isReturned, value }) => (isReturned ? [value] : []))
    const isVaried =
      typeof values[0] === 'string' ||
      new Set(values).size >= Math.min(BORROWING.values, all.length)
    return isVaried && values.length >= BORROWING.share * all.length
  }
  const fields = new Map(uses.map((use) => [`${use.f} ${use.path}`, use]))
  const borrowed = [...fields.values()].filter(({ f, path }) => isBorrowed(f, path))
  return calls.map((call) => ({
    ...call,
    borrowed: borrowed.flatMap(({ f, path }) => (f === call.f ? [path] : [])),
  }))
}

/** The numbers and texts of a later call that an earlier call has returned. */
export const listReusedResults = (earlier: SampledCall, later: SampledCall): readonly Leaf[] => {
  if (earlier.f === later.f || later.borrowed.length === 0) return []
  const wanted = listLeaves(later.value).filter(({ path }) => later.borrowed.includes(path))
  return listNewLeaves(earlier).filter(({ value }) => wanted.some((leaf) => leaf.value === value))
}

/** From this score on, two calls probably touch the same thing. */
export const MIN_RELATED_SCORE = 1

/**
 * Scores how likely two calls touch the same thing: 0 if nothing says so. Calls with keys do if their keys are equal. Equal values
 * add to the score, most of all in fields with the same name.
 */
export const scoreRelation = (one: SampledCall, other: SampledCall): number => {
  if (one.key !== other.key && one.key !== undefined && other.key !== undefined) return 0
  const [ours, theirs] = [listLeaves(one.value), listLeaves(other.value)]
  const scores = ours.map(({ field, value }): number => {
    const equal = theirs.filter((leaf) => leaf.value === value)
    if (equal.length === 0) return 0
    // Small numbers are often equal by chance.
    return typeof value === 'string' || equal.some((leaf) => leaf.field === field)
      ? MIN_RELATED_SCORE
      : 0.3
  })
  const origins = listReusedResults(one, other).length + listReusedResults(other, one).length
  const base = one.key !== undefined && one.key === other.key ? MIN_RELATED_SCORE : 0
  return scores.reduce((sum, score) => sum + score, base + MIN_RELATED_SCORE * Math.min(1, origins))
}
