/**
 * Decides whether a proof found in a prefix is settled, at levels that ignore real time.
 *
 * Under serializability or sequential consistency, a write that has not started yet could explain any read. So a proof
 * is settled only if every value that it reads already has its unique writer. We assume that if no value has been
 * written twice so far, none will be.
 *
 * Example: after `write 1`, a read of 2 is not settled, because `write 2` may still come. But if one session writes 1
 * and then 2, and another reads 2 and then 1, both writers are known and the violation is settled.
 *
 * A later delete could also explain a read of null, and a later write could explain a read of the initial value.
 * schism's workloads do neither to a register, but a history from another tool may.
 */
import type { InitialValues } from '../../../checkers/core/checker.ts'
import type { History, HistoryEvent } from '../../../checkers/core/history/history.ts'

interface Access {
  readonly isWrite: boolean
  readonly key: unknown
  readonly value: unknown
}

/**
 * Whether every read in the proof has a known, unique writer. Costs O(size of the history).
 * @param proof the `index` of each invocation
 */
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
    access.isWrite || (isInitial(access) ? !mayBeReset : written.has(nameValue(access.key, access.value)))
  const inProof = new Set(proof)
  for (const { invoke, completion } of history.operations())
    if (inProof.has(invoke.index) && !listAccesses(completion ?? invoke, !mayBeReset)?.every(isKnown)) return false
  return true
}

const nameValue = (key: unknown, value: unknown): string => JSON.stringify([key, value])

/**
 * Collects all written values. Returns undefined if a value was written twice, or if the objects are neither registers
 * nor lists.
 */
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

/** The reads and writes of an event; undefined if it is not an operation on registers or lists. */
const listAccesses = ({ f, key, value }: HistoryEvent, readsLists = false): readonly Access[] | undefined => {
  if (Array.isArray(value) && value.every(isMicroOperation))
    return value.flatMap(([name, own, item]) => {
      const isWrite = name !== 'r' && name !== 'read'
      const values = readsLists && !isWrite && Array.isArray(item) ? item : [item]
      return values.map((one) => ({ isWrite, key: own, value: one }))
    })
  if (f === 'read' || f === 'write') return [{ isWrite: f === 'write', key, value }]
  if (f !== 'cas' || !Array.isArray(value)) return undefined
  // A failed compare-and-set may include the value that it observed.
  return value.map((one, nth) => ({ isWrite: nth === 1, key, value: one }))
}

const microOperations: readonly unknown[] = ['r', 'read', 'w', 'write', 'append']

const isMicroOperation = (item: unknown): item is readonly [string, unknown, unknown] =>
  Array.isArray(item) && microOperations.includes(item[0])
