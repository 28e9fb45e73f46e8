/**
 * Serializability and sequential consistency ignore real time, so a write that has not begun yet could explain any read.
 * A proof at such a level is settled only if each of its reads has its one writer already. A history in which no
 * value was written twice so far is assumed to go on like that.
 *
 * A later delete could explain a read of nothing, and a later write of the initial value a read of that. The workloads of
 * schism do neither to a register, but the history of another tool may.
 */
import type { InitialValues } from '../../../checkers/core/checker.ts'
import type { History, HistoryEvent } from '../../../checkers/core/history/history.ts'

interface Access {
  readonly isWrite: boolean
  readonly key: unknown
  readonly value: unknown
}

/** @param proof the `index` of each invocation. O(size of the history) */
export const knowsAllWriters = (
  history: History,
  proof: readonly number[],
  { initial, initials, model }: InitialValues & { readonly model?: string },
): boolean => {
  const written = findWrittenValues(history)
  if (written === undefined) return false
  const mayBeReset = model !== undefined && model !== 'list-append'
  const isInitial = ({ key, value }: Access): boolean =>
    value == null || nameValue(key, value) === nameValue(key, initials?.[String(key)] ?? initial)
  const isKnown = (access: Access): boolean =>
    access.isWrite ||
    (isInitial(access) ? !mayBeReset : written.has(nameValue(access.key, access.value)))
  const inProof = new Set(proof)
  for (const { invoke, completion } of history.operations())
    if (
      inProof.has(invoke.index) &&
      !listAccesses(completion ?? invoke, !mayBeReset)?.every(isKnown)
    )
      return false
  return true
}

const nameValue = (key: unknown, value: unknown): string => JSON.stringify([key, value])

/** Undefined if a value was written twice, or if the objects are neither registers nor lists. */
const findWrittenValues = (history: History): ReadonlySet<string> | undefined => {
  const written = new Set<string>()
  for (const event of history) {
    if (event.type !== 'invoke' || event.process === 'nemesis') continue
    const accesses = listAccesses(event)
    if (accesses === undefined) return undefined
    for (const { isWrite, key, value } of accesses) {
      if (!isWrite) continue
      if (written.has(nameValue(key, value))) return undefined
      written.add(nameValue(key, value))
    }
  }
  return written
}

/** Undefined for an operation of another kind. */
const listAccesses = (
  { f, key, value }: HistoryEvent,
  readsLists = false,
): readonly Access[] | undefined => {
  if (Array.isArray(value) && value.every(isMicroOperation))
    return value.flatMap(([name, own, item]) => {
      const isWrite = name !== 'r' && name !== 'read'
      const values = readsLists && !isWrite && Array.isArray(item) ? item : [item]
      return values.map((one) => ({ isWrite, key: own, value: one }))
    })
  if (f === 'read' || f === 'write') return [{ isWrite: f === 'write', key, value }]
  if (f !== 'cas' || !Array.isArray(value)) return undefined
  // A compare-and-set that failed may name the value that it saw.
  return value.map((one, nth) => ({ isWrite: nth === 1, key, value: one }))
}

const microOperations: readonly unknown[] = ['r', 'read', 'w', 'write', 'append']

const isMicroOperation = (item: unknown): item is readonly [string, unknown, unknown] =>
  Array.isArray(item) && microOperations.includes(item[0])
