/** Reads the updates and reads of sets from a history, with elements numbered by key and value. */
import { type History, INVOKE, NEMESIS, NONE, OK } from '../core/history/history.ts'
import { requireAcknowledgements } from '../core/results.ts'
import { readList, unexpectedOperationError } from './define-checker.ts'
import type { ResourceMeter } from './limits.ts'
import type { CompletedRead } from './quiescence.ts'
import { VersionTable } from './registers/versions.ts'

export interface SetRead extends CompletedRead {
  /** The numbers of the elements that the read returned, including duplicates. */
  readonly elements: Int32Array
}

export interface SetHistory {
  readonly elements: VersionTable
  readonly updates: readonly { readonly element: number; readonly start: number }[]
  /** The successful reads, in completion order. */
  readonly reads: readonly SetRead[]
}

/**
 * Extracts the updates and reads of a set history. O(operations + total length of the reads).
 * @param kinds the allowed update operations, such as `add`, `remove`
 * @throws UnsupportedOperationError
 */
export const readSetHistory = (history: History, kinds: readonly string[], meter: ResourceMeter): SetHistory => {
  const { type, process, f, key, partner, value } = history.columns
  // An add that returns false found the element already present, so it counts as acknowledged.
  requireAcknowledgements(history, kinds, (name, result) => name === 'add' && result === false)
  const keys = history.keys.length
  const elements = new VersionTable(keys + 1, null, history.length, history.columns.value.span)
  const updates: { readonly element: number; readonly start: number }[] = []
  const reads: SetRead[] = []
  for (let position = 0; position < history.length; position++) {
    meter.step()
    if (process[position] === NEMESIS) continue
    const name = history.fs[f[position]!]!
    const isUpdate = kinds.includes(name)
    if (!isUpdate && name !== 'read') throw unexpectedOperationError(history, position, `${kinds.join(', ')} or read`)
    if (type[position] !== (isUpdate ? INVOKE : OK)) continue
    const start = isUpdate ? position : partner[position]!
    const own = key[start] === NONE ? keys : key[start]!
    if (isUpdate) {
      updates.push({ element: elements.of(own, value.at(start)), start })
      continue
    }
    const list = readList(history, position)
    const held = new Int32Array(list.length)
    for (let at = 0; at < list.length; at++) {
      meter.step()
      held[at] = elements.of(own, list[at])
    }
    meter.bytes += held.byteLength
    reads.push({ start, end: position, key: own, elements: held })
  }
  meter.bytes += elements.bytes
  return { elements, updates, reads }
}
