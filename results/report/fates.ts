/**
 * Classifies each element of a set or broadcast workload as kept, lost, and so on. Sets use the set checker's own
 * analysis (checkers/data-types/set/element-fates.ts). In other workloads, an element is kept if every replica's last
 * read contains it, and lost only if a checker reports it as lost.
 */
import { unlimited } from '../../checkers/core/checker.ts'
import { FAIL, type History, INVOKE, NEMESIS, NONE, OK } from '../../checkers/core/history/history.ts'
import { type Primitive, primitive, show, UnsupportedOperationError } from '../../checkers/core/model.ts'
import {
  isLost,
  NEVER,
  type ElementTimelines as SetFates,
  traceElements,
} from '../../checkers/data-types/set/element-fates.ts'
import { findFinalGaps } from '../../checkers/data-types/set/final-gaps.ts'
import { toElements } from '../../checkers/shared/format.ts'
import { ResourceMeter } from '../../checkers/shared/limits.ts'
import { type KeyHistory, splitByKey } from '../../checkers/shared/split-by-key.ts'
import type { VerdictRecord } from '../contracts/run.ts'
import { omitUndefined } from '../defined.ts'
import { Cuts } from './cuts.ts'
import { roundStep } from './numbers.ts'
import { operationAt } from './proof.ts'
import { formatCount, printableLine } from './text.ts'

/**
 * - `kept`: acknowledged, and present in the end
 * - `recovered`: present in the end, although its add was not acknowledged
 * - `removed`: removed by a client
 * - `late`: present in the end, but missing from an earlier read that should have had it
 * - `unknown`: its add has no known outcome and no read had it, or nothing was read after it
 * - `divergent`: in the end present on some replicas and missing from others
 * - `lost`: acknowledged, and in the end missing everywhere
 * - `wrong`: read although it was never added, or read twice
 */
export const FATES = ['kept', 'recovered', 'removed', 'late', 'unknown', 'divergent', 'lost', 'wrong'] as const
export type Fate = (typeof FATES)[number]

export type FatePlot = NonNullable<ReturnType<typeof buildFatePlot>>

const BINS_MAX = 240
const ROWS_MAX = 500
/** An anomaly lists at most this many elements, so further lost elements must be found in the history. */
const LISTED_MAX = 1000
/** The maximum number of elements to plot for workloads other than sets. Sets use compact tables and need no limit. */
const ELEMENTS_MAX = 200_000

/** Counts the elements by fate and time of add. Returns undefined for a history without elements. */
export const buildFatePlot = (history: History, verdict: VerdictRecord, cuts = new Cuts()) => {
  if (history.length === 0) return undefined
  const elements =
    verdict.checkers.set === undefined ? replicatedElements(history, verdict, cuts) : setElements(history, verdict)
  if (elements.length === 0) return undefined
  const { time } = history.columns
  const endS = Math.max(1e-3, time[history.length - 1]! / 1e9)
  const stepS = Math.max(1e-3, roundStep(endS / BINS_MAX))
  const binOf = (position: number) => Math.floor(time[position]! / 1e9 / stepS)
  const bins = binOf(history.length - 1) + 1
  const byFate = FATES.map((fate) => [fate, elements.filter((one) => one.fate === fate)] as const)
  const each = <T>(of: (some: readonly Element[]) => T) =>
    Object.fromEntries(byFate.map(([fate, some]) => [fate, of(some)])) as Record<Fate, T>
  return {
    /** Elements are binned by the time of their add. `stepS` is the bin width and `x` each bin's start, in seconds. */
    stepS,
    x: Array.from({ length: bins }, (_, bin) => Number((bin * stepS).toFixed(6))),
    counts: each((some) => {
      const column = new Array<number>(bins).fill(0)
      for (const { add } of some) if (add !== NEVER) column[binOf(add)]!++
      return column
    }),
    totals: each((some) => some.length),
    /** Up to `ROWS_MAX` elements, wrong and lost ones first. */
    rows: byFate
      .toReversed()
      .flatMap(([, some]) => some.toSorted((a, b) => a.add - b.add))
      .slice(0, ROWS_MAX)
      .map((element) => rowOf(history, element)),
  }
}

/** An element and its fate. Each number is an event's position in the history, or NEVER if the event did not occur. */
interface Element {
  readonly name: string
  readonly fate: Fate
  readonly add: number
  readonly acked: number
  readonly firstSeen: number
  readonly lastSeen: number
}

/** Builds an element's table row. Times are in seconds, and absent for events that did not occur. */
const rowOf = ({ columns: { time, index } }: History, element: Element) => {
  const { name, fate, add, acked, firstSeen, lastSeen } = element
  const [addedS, acknowledgedS, firstSeenS, lastSeenS] = [add, acked, firstSeen, lastSeen].map((position) =>
    position === NEVER ? undefined : Number((time[position]! / 1e9).toFixed(6)),
  )
  // `op` is the `index` of the add's invocation.
  const op = add === NEVER ? undefined : index[add]!
  return {
    element: printableLine(name, 80),
    fate,
    ...omitUndefined({ op, addedS, acknowledgedS, firstSeenS, lastSeenS }),
  }
}

/** Returns no elements if the history does not fit the set model, even if the verdict lists a set checker. */
const setElements = (history: History, verdict: VerdictRecord): readonly Element[] => {
  const trace = (seenIsKnown: boolean) =>
    [...splitByKey(history)].flatMap((part) =>
      elementsOfPart(part, verdict, seenIsKnown, listLostElements(history, verdict, part)),
    )
  const { lost } = verdict.checkers.set?.stats ?? {}
  const countsAgree = (elements: readonly Element[]) =>
    lost === undefined || elements.filter(({ fate }) => fate === 'lost').length === lost
  try {
    const elements = trace(false)
    if (countsAgree(elements)) return elements
    // The checker reports no loss if the run ended before the final reads.
    if (lost === 0) return elements.map((one) => (one.fate === 'lost' ? { ...one, fate: 'unknown' } : one))
    // The verdict does not record the checker's options. A linearizable set can also lose an element that was only
    // read.
    const strict = trace(true)
    return countsAgree(strict) ? strict : [...elements, ...unlistedLosses(elements, Number(lost))]
  } catch (error) {
    if (error instanceof UnsupportedOperationError) return []
    throw error
  }
}

/** A lost initial element that no operation mentions. */
const lostUnseen = (name: string): Element => ({
  name,
  fate: 'lost',
  add: NEVER,
  acked: NEVER,
  firstSeen: NEVER,
  lastSeen: NEVER,
})

/** Anomalies list only some keys and elements, so the checker may count lost initial elements that nothing names. */
const unlistedLosses = (elements: readonly Element[], lost: number): readonly Element[] => {
  const length = Math.max(0, lost - elements.filter(({ fate }) => fate === 'lost').length)
  return Array.from({ length }, () => lostUnseen('(an initial element)'))
}

/**
 * Returns the elements of a key that the checker lists as lost. An anomaly has the key of the operations that prove it.
 */
const listLostElements = (history: History, { anomalies }: VerdictRecord, { key }: KeyHistory) =>
  anomalies
    .filter(({ checker, type, ops }) => checker === 'set' && type === 'lost' && ops.length > 0)
    .filter(({ ops }) => operationAt(history, ops[0]!)?.invoke.key === key)
    .flatMap(({ elements = [] }) => elements)

/**
 * The verdict does not record the initial elements. They are those that no client added and that the checker accepts.
 */
const inferInitialElements = (fates: SetFates, verdict: VerdictRecord): readonly unknown[] =>
  verdict.checkers.set?.stats?.unexpected === 0 ? fates.elements.filter((_, at) => fates.unexpected[at] !== NEVER) : []

const elementsOfPart = (
  part: KeyHistory,
  verdict: VerdictRecord,
  seenIsKnown: boolean,
  listedAsLost: readonly (string | number)[],
): readonly Element[] => {
  const { key, history, positions } = part
  const meter = new ResourceMeter(unlimited)
  const fromEmpty = traceElements(history, seenIsKnown, meter)
  const initial = inferInitialElements(fromEmpty, verdict)
  const fates = initial.length === 0 ? fromEmpty : traceElements(history, seenIsKnown, meter, initial)
  const divergent = new Set(findFinalGaps(history, fates, meter).gaps.flatMap((gap) => gap.elements))
  const whole = (position: number): number => positions[position] ?? NEVER
  const nameOf = (element: Primitive) => (key === undefined ? show(element) : `${key}: ${show(element)}`)
  const unmatched = new Set(listedAsLost)
  const traced = fates.elements.flatMap((element, at): Element[] => {
    const isListed = unmatched.size > 0 && unmatched.delete(toElements([element])[0]!)
    const fate = isListed ? 'lost' : divergent.has(at) ? 'divergent' : fateInSet(fates, at)
    if (fate === undefined) return []
    return [
      {
        name: nameOf(element),
        fate,
        add: whole(fates.added[at] === NEVER ? fates.attempted[at]! : fates.added[at]!),
        acked: whole(fates.acked[at]!),
        firstSeen: whole(fates.firstSeen[at]!),
        lastSeen: whole(fates.lastSeen[at]!),
      },
    ]
  })
  return [...traced, ...[...unmatched].map((element) => lostUnseen(nameOf(element)))]
}

/** Classifies an element as the `set` checker does. Returns undefined if it was never read and all its adds failed. */
const fateInSet = (fates: SetFates, at: number): Fate | undefined => {
  const [missing, seen] = [fates.missing[at]!, fates.lastSeen[at]!]
  if (isLost(fates, at)) return 'lost'
  if (fates.unexpected[at] !== NEVER || fates.doubled[at] !== NEVER) return 'wrong'
  if (missing !== NEVER) return 'late'
  if (fates.acked[at] !== NEVER) return seen === NEVER ? 'unknown' : 'kept'
  if (seen !== NEVER) return 'recovered'
  return fates.added[at] === NEVER ? undefined : 'unknown'
}

/** An element's state during the scan of the history. */
interface Draft {
  /** Index into the history's keys, or NONE. */
  readonly key: number
  readonly element: Primitive
  add: number
  acked: number
  hasFailed: boolean
  isRemoved: boolean
  firstSeen: number
  lastSeen: number
  /** How many replicas returned the element in their last read. */
  lastReads: number
}

const replicatedElements = (history: History, verdict: VerdictRecord, cuts: Cuts): readonly Element[] => {
  const { fs, keys } = history
  if (!fs.includes('read') || !(fs.includes('add') || fs.includes('broadcast'))) return []
  const drafts = new Map<string, Draft>()
  const { type, process, f, key, value, partner } = history.columns
  const draftOf = (position: number, value: unknown): Draft => {
    const element = primitive(value)
    const id = `${key[position]} ${typeof element} ${element}`
    const draft = drafts.get(id) ?? {
      key: key[position]!,
      element,
      add: NEVER,
      acked: NEVER,
      firstSeen: NEVER,
      lastSeen: NEVER,
      hasFailed: false,
      isRemoved: false,
      lastReads: 0,
    }
    drafts.set(id, draft)
    return draft
  }
  /** The position of the last read of every key at every node. */
  const lastReads = new Map<string, number>()
  for (let position = 0; position < history.length; position++) {
    if (process[position] === NEMESIS) continue
    if (fs[f[position]!] !== 'read') {
      if (type[position] === INVOKE) noteUpdate(history, draftOf(position, value.at(position)), position)
    } else if (type[position] === OK) {
      const elements: unknown = value.at(position)
      if (!Array.isArray(elements)) return []
      const start = partner[position]!
      for (const element of elements) {
        const draft = draftOf(start, element)
        if (draft.firstSeen === NEVER) draft.firstSeen = position
        draft.lastSeen = position
      }
      const site = history.nodeName(start) ?? `process ${process[start]}`
      lastReads.set(`${key[start]} ${site}`, position)
    }
    if (drafts.size > ELEMENTS_MAX) {
      const limit = formatCount(ELEMENTS_MAX)
      cuts.note(`The chart and the list of elements are left out, because the run has more than ${limit}.`, 'charts')
      return []
    }
  }
  const readsOfKey = new Map<number, number>()
  for (const position of lastReads.values()) {
    const start = partner[position]!
    readsOfKey.set(key[start]!, (readsOfKey.get(key[start]!) ?? 0) + 1)
    for (const element of new Set(value.at(position) as readonly unknown[])) draftOf(start, element).lastReads++
  }
  const lost = reportedElements(verdict, ['lost'])
  const divergent = reportedElements(verdict, ['divergence', 'disagreement'])
  return [...drafts.values()].flatMap((draft): Element[] => {
    const { add, acked, firstSeen, lastSeen } = draft
    if (draft.hasFailed && acked === NEVER && firstSeen === NEVER) return []
    const text = show(draft.element)
    const name = draft.key === NONE ? text : `${keys[draft.key]}: ${text}`
    const reported =
      lost.listed.has(text) || (lost.isCut && isGone(draft, readsOfKey))
        ? 'lost'
        : divergent.listed.has(text) || (divergent.isCut && isSplit(draft, readsOfKey))
          ? 'divergent'
          : undefined
    const fate = reported !== undefined && add !== NEVER ? reported : fateOf(draft, readsOfKey.get(draft.key))
    return [{ name, fate, add, acked, firstSeen, lastSeen }]
  })
}

/** Whether an acknowledged element is missing from the last read of every replica, although no client removed it. */
const isGone = (draft: Draft, readsOfKey: ReadonlyMap<number, number>): boolean =>
  draft.acked !== NEVER && !draft.isRemoved && draft.lastReads === 0 && readsOfKey.has(draft.key)

/** Whether the last reads of some replicas have an element, and those of others lack it. */
const isSplit = ({ key, lastReads }: Draft, readsOfKey: ReadonlyMap<number, number>): boolean =>
  lastReads > 0 && lastReads < readsOfKey.get(key)!

const noteUpdate = ({ columns, fs }: History, draft: Draft, position: number): void => {
  const completion = columns.partner[position]!
  const outcome = completion === NONE ? NONE : columns.type[completion]!
  if (fs[columns.f[position]!] === 'remove') {
    if (outcome !== FAIL) draft.isRemoved = true
    return
  }
  if (draft.add === NEVER) draft.add = position
  if (outcome === OK && draft.acked === NEVER) draft.acked = completion
  if (outcome === FAIL) draft.hasFailed = true
}

/** Collects, as text, the elements that appear in anomalies of the given types. */
const reportedElements = (
  { anomalies }: VerdictRecord,
  types: readonly string[],
): { readonly listed: ReadonlySet<string>; readonly isCut: boolean } => {
  const lists = anomalies.filter(({ type }) => types.includes(type)).map(({ elements = [] }) => elements)
  return {
    listed: new Set(lists.flat().map((element) => show(element))),
    isCut: lists.some(({ length }) => length >= LISTED_MAX),
  }
}

const fateOf = (draft: Draft, lastReads: number | undefined): Fate => {
  if (draft.add === NEVER) return 'wrong'
  if (draft.lastReads === lastReads) return draft.acked === NEVER ? 'recovered' : 'kept'
  return draft.isRemoved ? 'removed' : 'unknown'
}
