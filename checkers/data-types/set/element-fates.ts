/**
 * Computes when each element of a set was added, acknowledged, read and missed, in columns indexed by element. The cost is
 * near-linear in the number of adds and the total length of the reads.
 */
import { FAIL, type History, NONE, OK } from '../../core/history/history.ts'
import type { Primitive } from '../../core/model.ts'
import type { Meter } from '../../shared/limits.ts'
import { readSetHistory, type SetRead } from '../../shared/set-history.ts'

/** Position of an event that did not happen. */
export const NEVER = -1
/** Position of the adds of initial elements. */
const BEGINNING = -2

export interface ElementFates {
  readonly elements: readonly Primitive[]
  /** The first invocation of an add that did not fail, or NEVER. */
  readonly added: Int32Array
  /** The add acknowledged first: its invocation and completion, or NEVER. */
  readonly ackedAdd: Int32Array
  readonly acked: Int32Array
  /** The first invocation of an add, failed or not, or NEVER. */
  readonly attempted: Int32Array
  /** Completions of the first and the last read that contained it, or NEVER. */
  readonly firstSeen: Int32Array
  readonly lastSeen: Int32Array
  /** The latest invocation of a read that contained it, or NEVER. */
  readonly lastPresent: Int32Array
  /** When it was first known to exist: its acknowledgement or the end of a read of it, whichever is earlier; or NEVER. */
  readonly known: Int32Array
  /** The index of the last read that was invoked after `known` and lacks the element, or NEVER. */
  readonly absent: Int32Array
  /** Like `absent`, but only if that read was required to contain the element. */
  readonly missing: Int32Array
  /** A read that returned it before any add that did not fail was invoked, or NEVER. */
  readonly unexpected: Int32Array
  /** A read that contained it more than once, or NEVER. */
  readonly doubled: Int32Array
  /** In the order of their completions. */
  readonly reads: readonly SetRead[]
}

/**
 * @param seenIsKnown whether a read must also contain the elements that other reads returned before it began
 * @param initial the elements of the set before the first event
 * @throws NotInModel
 */
export const traceElements = (
  history: History,
  seenIsKnown: boolean,
  meter: Meter,
  initial: readonly unknown[] = [],
): ElementFates => {
  const { elements: ids, updates, reads } = readSetHistory(history, ['add'], meter)
  const held = initial.map((element) => ids.of(0, element))
  const column = (): Int32Array => new Int32Array(ids.size).fill(NEVER)
  meter.bytes += ids.size * 60
  const fates: ElementFates = {
    elements: Array.from({ length: ids.size }, (_, id) => ids.value(id)),
    added: column(),
    ackedAdd: column(),
    acked: column(),
    attempted: column(),
    firstSeen: column(),
    lastSeen: column(),
    lastPresent: column(),
    known: column(),
    absent: column(),
    missing: column(),
    unexpected: column(),
    doubled: column(),
    reads,
  }
  for (const element of held)
    for (const column of [fates.added, fates.acked, fates.ackedAdd]) column[element] = BEGINNING
  for (const { element, start } of updates) noteAdd(history, fates, element, start)
  reads.forEach((read, at) => {
    noteRead(fates, read, at)
    meter.poll()
  })
  findAbsent(fates, meter)
  findMissing(fates, seenIsKnown)
  return fates
}

const noteAdd = (
  { columns: { partner, type } }: History,
  fates: ElementFates,
  element: number,
  position: number,
): void => {
  const completion = partner[position]!
  if (fates.attempted[element] === NEVER) fates.attempted[element] = position
  if (completion !== NONE && type[completion] === FAIL) return
  if (fates.added[element] === NEVER) fates.added[element] = position
  if (completion === NONE || type[completion] !== OK) return
  if (fates.acked[element] !== NEVER && fates.acked[element]! < completion) return
  fates.acked[element] = completion
  fates.ackedAdd[element] = position
}

const noteRead = (fates: ElementFates, read: SetRead, at: number): void => {
  for (const element of read.elements) {
    // Completions are unique, so this read contains the element twice.
    if (fates.lastSeen[element] === read.end) fates.doubled[element] = at
    if (fates.firstSeen[element] === NEVER) fates.firstSeen[element] = read.end
    fates.lastSeen[element] = read.end
    fates.lastPresent[element] = Math.max(fates.lastPresent[element]!, read.start)
    const added = fates.added[element]!
    if (added === NEVER || added > read.end) fates.unexpected[element] = at
  }
}

/**
 * Fills in `known` and `absent`: for each element, the last read that lacks it although it was known before the read began.
 *
 * Visits the reads in reverse order of invocation, with a list of candidate elements. A candidate leaves the list at the
 * first read that lacks it, or once the reads begin before it was known. For example, if x is acknowledged and then the
 * reads {}, {}, {x} follow, x survives the third read and is recorded as absent from the second.
 *
 * A candidate survives a read only by being in it. So, after sorting, the work is linear in the number of elements and the
 * total length of the reads.
 */
const findAbsent = (fates: ElementFates, meter: Meter): void => {
  const { acked, firstSeen, known, absent, reads } = fates
  for (let element = 0; element < known.length; element++) {
    const [ack, seen] = [acked[element]!, firstSeen[element]!]
    known[element] = ack === NEVER ? seen : seen === NEVER ? ack : Math.min(ack, seen)
  }
  const left = Int32Array.from(known.keys())
    .filter((element) => known[element] !== NEVER)
    .sort((a, b) => known[a]! - known[b]!)
  let size = left.length
  const heldBy = new Int32Array(known.length).fill(NEVER)
  const latestFirst = Int32Array.from(reads.keys()).sort(
    (a, b) => reads[b]!.start - reads[a]!.start,
  )
  for (const at of latestFirst) {
    const { start, elements } = reads[at]!
    while (size > 0 && known[left[size - 1]!]! >= start) size--
    for (const element of elements) heldBy[element] = at
    meter.poll()
    let kept = 0
    for (let i = 0; i < size; i++) {
      const element = left[i]!
      if (heldBy[element] === at) left[kept++] = element
      else absent[element] = at
    }
    size = kept
  }
}

const findMissing = (
  { acked, absent, missing, reads }: ElementFates,
  seenIsKnown: boolean,
): void => {
  for (let element = 0; element < missing.length; element++) {
    const at = absent[element]!
    if (at === NEVER) continue
    const isAcked = acked[element] !== NEVER && acked[element]! < reads[at]!.start
    if (seenIsKnown || isAcked) missing[element] = at
  }
}

/** Whether a required element is missing from a read, and from every read that ended after that read began. */
export const isLost = ({ missing, lastSeen, reads }: ElementFates, element: number): boolean =>
  missing[element] !== NEVER && lastSeen[element]! < reads[missing[element]!]!.start
