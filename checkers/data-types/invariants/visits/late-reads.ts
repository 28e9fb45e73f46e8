/**
 * The reads of a run that has waited longer. Time changes a correct application too: a hold expires, or a page counts
 * its visitors. That must neither hide a wrong effect nor a recovery. So a reference waits just as long, and from the
 * moment at which a field changes there, it keeps the value that it had in the run.
 */
import { formatValue, isRecord } from '../../../core/js-values.ts'
import type { LateReads, View } from './orders.ts'
import { fitViews } from './references.ts'

/** The two runs read at slightly different times. */
const MARGIN = { factor: 1.1, s: 2 }

/** The paths at which two values differ. All items of a list have the same path. */
const listChanges = (before: unknown, after: unknown, path: string): readonly string[] => {
  if (Array.isArray(before) && Array.isArray(after) && before.length === after.length)
    return before.flatMap((item, nth) => listChanges(item, after[nth], `${path}[]`))
  if (isRecord(before) && isRecord(after) && formatValue(Object.keys(before)) === formatValue(Object.keys(after)))
    return Object.keys(before).flatMap((name) => listChanges(before[name], after[name], `${path}.${name}`))
  return formatValue(before) === formatValue(after) ? [] : [path]
}

/** Returns `now`, with the earlier values at these paths. */
const keep = (earlier: unknown, now: unknown, paths: ReadonlySet<string>, path: string): unknown => {
  if (earlier === undefined) return now
  if (paths.has(path)) return earlier
  if (Array.isArray(now) && Array.isArray(earlier))
    return now.map((item, nth) => keep(earlier[nth], item, paths, `${path}[]`))
  if (!isRecord(now) || !isRecord(earlier)) return now
  const fields = Object.entries(now).map(([name, part]) => [name, keep(earlier[name], part, paths, `${path}.${name}`)])
  return Object.fromEntries(fields)
}

export interface Aging {
  /** The reads of the reference that has waited longer. */
  readonly reference: readonly LateReads[]
  /** The references that show what is noise. */
  readonly usual: readonly View[]
  readonly ignore: readonly string[]
  /** How much older the effects of the run may be than those of the reference, because its faults took time; s. */
  readonly leadS: number
}

/** Returns the different states of a run, without the changes that its reference has too. */
export const withoutAging = (own: readonly LateReads[], aging: Aging): readonly LateReads[] => {
  const { reference, usual, ignore, leadS } = aging
  const changes = reference.map(({ afterS, reads }) => {
    const paths = Object.entries(reference[0]!.reads).flatMap(([name, first]) => {
      const views = usual.map((view) => ({ answers: [], reads: { [name]: view.reads[name] ?? {} } }))
      const isNoise = fitViews([], reads, views, ignore).reads.length === 0
      return isNoise ? [] : listChanges(first, reads[name], `.${name}`)
    })
    return { afterS, paths }
  })
  const states = own.slice(0, 1)
  for (const { afterS, reads: now } of own.slice(1)) {
    const untilS = (afterS + leadS) * MARGIN.factor + MARGIN.s
    const aged = new Set(changes.flatMap((one) => (one.afterS <= untilS ? one.paths : [])))
    const { reads: earlier } = states.at(-1)!
    const reads = keep(earlier, now, aged, '') as View['reads']
    if (formatValue(reads) !== formatValue(earlier)) states.push({ afterS, reads })
  }
  return states
}
