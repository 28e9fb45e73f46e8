/** Infers the initial value of objects from a history. */
import type { History, HistoryEvent } from '../../checkers/core/history/history.ts'
import { primitive } from '../../checkers/core/model.ts'

/** An access to an object: an operation, or a micro-operation of a transaction. */
type Access = readonly [f: string, object: unknown, value: unknown]

export const accessesOf = ({ f, key, value }: HistoryEvent): readonly Access[] =>
  f === 'txn' && Array.isArray(value) ? value : [[f, key, value]]

export const reads = ['read', 'r', 'get']
/** Operations whose effect does not depend on the previous state. */
const writes = ['write', 'w', 'put']

/**
 * Infers the initial value from reads that no write can explain. A read counts until the first write to its object is
 * acknowledged, or another kind of update is invoked. It does not count if a pending write has the same value.
 *
 * For example, a read of 0 during `write 4` gives 0; a read of 0 during `write 0` gives nothing. Takes one pass, O(n).
 * @returns undefined if there is no such value, if it is null, or if the reads disagree
 */
export const inferInitialValue = (history: History): unknown => {
  const changed = new Set<string>()
  const written = new Set<string>()
  const found = new Map<unknown, unknown>()
  for (const event of history) {
    if (event.process === 'nemesis') continue
    for (const [f, object, value] of accessesOf(event)) {
      const name = JSON.stringify(object ?? null)
      if (changed.has(name)) continue
      const content = JSON.stringify([object ?? null, value])
      if (reads.includes(f)) {
        if (event.type === 'ok' && !written.has(content)) found.set(primitive(value), value)
      } else if (event.type === 'ok' || !writes.includes(f)) changed.add(name)
      else written.add(content)
    }
  }
  const [value, ...others] = found.values()
  return others.length === 0 ? (value ?? undefined) : undefined
}
