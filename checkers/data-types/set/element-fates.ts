/**
 * Computes when each element of a set was added, acknowledged, read and missed, in columns indexed by element. The cost
 * is near-linear in the number of adds and the total length of the reads.
 */
import { FAIL, type History, NONE, OK } from '../../core/history/history.ts'
import type { Primitive } from '../../core/model.ts'
import type { ResourceMeter } from '../../shared/limits.ts'
import { readSetHistory, type SetRead } from '../../shared/set-history.ts'

/** Position of an event that did not happen. */
export const NEVER = -1
/** A stand-in history position for the adds of initial elements, which precede the history. */
const BEGINNING = -2

/** When each element of a set was added, read and missed. Each Int32Array is indexed by element ID. */
export interface ElementTimelines {
  readonly elements: readonly Primitive[]
  /** The position of the element's first add, ignoring failed adds; or NEVER. */
  readonly added: Int32Array
  /**
   * The positions of the invocation (`ackedAdd`) and completion (`acked`) of the element's first acknowledged add; or
   * NEVER.
   */
  readonly ackedAdd: Int32Array
  readonly acked: Int32Array
  /** The position of the element's first add, even if that add failed; or NEVER. */
  readonly attempted: Int32Array
  /** The positions at which the first and the last read of the element completed; or NEVER. */
  readonly firstSeen: Int32Array
  readonly lastSeen: Int32Array
  /** The position of the latest invocation among the reads that returned the element; or NEVER. */
  readonly lastPresent: Int32Array
  /** The position from which the element is known to exist: the earlier of `acked` and `firstSeen`; or NEVER. */
  readonly known: Int32Array
  /** The index of the last read that was invoked after `known` and lacks the element, or NEVER. */
  readonly absent: Int32Array
  /** Like `absent`, but only if that read was required to contain the element. */
  readonly missing: Int32Array
  /** The index of a read that returned the element before it was added, ignoring failed adds; or NEVER. */
  readonly unexpected: Int32Array
  /** The index of a read that returned the element more than once; or NEVER. */
  readonly doubled: Int32Array
  /** The successful reads, in completion order. */
  readonly reads: readonly SetRead[]
}

/**
 * Computes the timeline of each element of a set.
 * @param seenIsKnown whether a read must also contain the elements that other reads returned before it began
 * @param initial the elements of the set before the first event
 * @throws UnsupportedOperationError
 */
export const traceElements = (
  history: History,
  seenIsKnown: boolean,
  meter: ResourceMeter,
  initial: readonly unknown[] = [],
): ElementTimelines => {
  const { elements: ids, updates, reads } = readSetHistory(history, ['add'], meter)
  const held = initial.map((element) => ids.of(0, element))
  const column = (): Int32Array => new Int32Array(ids.size).fill(NEVER)
  meter.bytes += ids.size * 60
  const fates: ElementTimelines = {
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
  fates: ElementTimelines,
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

const noteRead = (fates: ElementTimelines, read: SetRead, at: number): void => {
  for (const element of read.elements) {
    // If `lastSeen` already points to this read, the read contains the element twice.
    if (fates.lastSeen[element] === read.end) fates.doubled[element] = at
    if (fates.firstSeen[element] === NEVER) fates.firstSeen[element] = read.end
    fates.lastSeen[element] = read.end
    fates.lastPresent[element] = Math.max(fates.lastPresent[element]!, read.start)
    const added = fates.added[element]!
    if (added === NEVER || added > read.end) fates.unexpected[element] = at
  }
}

/**
 * Fills in `known` and `absent`: for each element, the last read that began after the element was known, yet lacks it.
 *
 * Visits the reads in reverse order of invocation, with a list of candidate elements. A candidate leaves the list at
 * the first read that lacks it, or once the reads begin before it was known. For example, if x is acknowledged and then
 * the reads {}, {}, {x} follow, x survives the third read and is recorded as absent from the second.
 *
 * A candidate survives a read only by being in it. So, after sorting, the work is linear in the number of elements and
 * the total length of the reads.
 */
const findAbsent = (fates: ElementTimelines, meter: ResourceMeter): void => {
  const { acked, firstSeen, known, absent, reads } = fates
  for (let element = 0; element < known.length; element++) {
    const [ack, seen] = [acked[element]!, firstSeen[element]!]
    known[element] = ack === NEVER ? seen : seen === NEVER ? ack : Math.min(ack, seen)
  }
  const candidates = Int32Array.from(known.keys())
    .filter((element) => known[element] !== NEVER)
    .sort((a, b) => known[a]! - known[b]!)
  let size = candidates.length
  const lastReadWith = new Int32Array(known.length).fill(NEVER)
  const latestFirst = Int32Array.from(reads.keys()).sort((a, b) => reads[b]!.start - reads[a]!.start)
  for (const at of latestFirst) {
    const { start, elements } = reads[at]!
    while (size > 0 && known[candidates[size - 1]!]! >= start) size--
    for (const element of elements) lastReadWith[element] = at
    meter.poll()
    let kept = 0
    for (let i = 0; i < size; i++) {
      const element = candidates[i]!
      if (lastReadWith[element] === at) candidates[kept++] = element
      else absent[element] = at
    }
    size = kept
  }
}

const findMissing = ({ acked, absent, missing, reads }: ElementTimelines, seenIsKnown: boolean): void => {
  for (let element = 0; element < missing.length; element++) {
    const at = absent[element]!
    if (at === NEVER) continue
    const isAcked = acked[element] !== NEVER && acked[element]! < reads[at]!.start
    if (seenIsKnown || isAcked) missing[element] = at
  }
}

/**
 * Whether an element is lost: a read that had to contain it did not, and neither did any read that ended after that one
 * began.
 */
export const isLost = ({ missing, lastSeen, reads }: ElementTimelines, element: number): boolean =>
  missing[element] !== NEVER && lastSeen[element]! < reads[missing[element]!]!.start
