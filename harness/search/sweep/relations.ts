/** Compares the calls of a run by their keys, values and origins. It knows no workload. */
import { isDeepStrictEqual } from 'node:util'
import type { Json } from '../../../checkers/shared/fault-events.ts'
import type { PlannedCall } from '../../../results/contracts/schedule.ts'

/** A number or a text inside a value. `field` is the name of the nearest field around it. */
interface Leaf {
  readonly field: string
  readonly value: string | number
}

const findLeaves = (value: Json, field = ''): readonly Leaf[] => {
  if (typeof value === 'string' || typeof value === 'number') return [{ field, value }]
  if (typeof value !== 'object' || value === null) return []
  return Object.entries(value).flatMap(([name, part]) => findLeaves(part, Array.isArray(value) ? field : name))
}

/** Each call is compared with each other, so a large value counts only with its beginning. */
const MAX_LEAVES = 50
const knownLeaves = new WeakMap<object, readonly Leaf[]>()

const listLeaves = (value: Json): readonly Leaf[] => {
  if (typeof value !== 'object' || value === null) return findLeaves(value)
  return knownLeaves.getOrInsertComputed(value, () => findLeaves(value).slice(0, MAX_LEAVES))
}

/**
 * Lists what may send a value down another path in the code: its fields, flags and words, and whether a number is zero.
 * IDs and amounts are left out.
 * @example listValueFeatures({ job: 7, delayMs: 0, stages: ['child', 'step'] }) // ['job', 'delayMs=0', 'stages=child',
 * 'stages=step']
 */
export const listValueFeatures = (value: Json, field = ''): readonly string[] => {
  if (Array.isArray(value)) return [...new Set(value.flatMap((part) => listValueFeatures(part, field)))]
  if (typeof value === 'object' && value !== null)
    return Object.entries(value).flatMap(([name, part]) => listValueFeatures(part, name))
  const isId = typeof value === 'number' ? value !== 0 : /\d|.{25}/.test(`${value}`)
  return [isId ? field : `${field}=${value}`]
}

/** Whether a call repeats another, as a client's retry does. */
export const isRepeat = (one: PlannedCall, other: PlannedCall): boolean =>
  one.f === other.f && one.key === other.key && isDeepStrictEqual(one.value, other.value)

/** Whether the input of `later` has come from `earlier`. */
export const isOrigin = (earlier: PlannedCall, later: PlannedCall): boolean => {
  const id = earlier.choices?.id
  const { after, random = [] } = later.choices ?? {}
  return id !== undefined && (after === id || random.some((one) => Array.isArray(one) && one[1] === id))
}

/** From this score on, two calls probably touch the same thing. */
export const MIN_RELATED_SCORE = 1

/**
 * Scores how likely two calls touch the same thing: 0 if nothing says so. Calls with keys do if their keys are equal.
 * Equal values add to the score, most of all in fields with the same name.
 */
export const scoreRelation = (one: PlannedCall, other: PlannedCall): number => {
  if (one.key !== other.key && one.key !== undefined && other.key !== undefined) return 0
  const theirs = listLeaves(other.value)
  let score = isOrigin(one, other) || isOrigin(other, one) ? MIN_RELATED_SCORE : 0
  if (one.key !== undefined && one.key === other.key) score += MIN_RELATED_SCORE
  for (const { field, value } of listLeaves(one.value)) {
    // Small numbers are often equal by chance.
    const isSure = (leaf: Leaf) => leaf.value === value && (typeof value === 'string' || leaf.field === field)
    if (theirs.some((leaf) => leaf.value === value)) score += theirs.some(isSure) ? MIN_RELATED_SCORE : 0.3
  }
  return score
}
