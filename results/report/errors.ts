/**
 * Groups the errors of fail and info operations. Errors that differ only in numbers, addresses or IDs form one group.
 */
import { FAIL, type History, INVOKE, NEMESIS, NONE } from '../../checkers/core/history/history.ts'
import { printableLine } from './text.ts'

export interface ErrorGroup {
  readonly f: string
  readonly outcome: 'fail' | 'info'
  /** The error message, with `…` in place of the variable parts if the group's messages differ. */
  readonly error: string
  /** The group's first error message, without placeholders. */
  readonly example: string
  readonly count: number
  readonly first: OperationPlace
  readonly last: OperationPlace
}

/** Identifies an operation by the `index` and time of its invocation. */
interface OperationPlace {
  readonly index: number
  readonly fromNs: number
}

const VARIABLE_PARTS = /0x[\da-f]+|\b[\da-f]{8,}\b|\d+(?:[.:]\d+)*/gi

/** Groups the history's errors and returns the most frequent group first. O(events). */
export const groupErrors = (history: History): readonly ErrorGroup[] => {
  const { index, time, type, process, f, partner } = history.columns
  const groups = new Map<string, { -readonly [K in keyof ErrorGroup]: ErrorGroup[K] }>()
  const printable = new Map<string, string>()
  for (let position = 0; position < history.length; position++) {
    const completion = partner[position]!
    if (type[position] !== INVOKE || process[position] === NEMESIS || completion === NONE) continue
    const text = history.error(completion)
    if (text === undefined) continue
    const example = printable.get(text) ?? printableLine(text, 300)
    printable.set(text, example)
    const pattern = example.replaceAll(VARIABLE_PARTS, '…')
    const outcome = type[completion] === FAIL ? 'fail' : 'info'
    const id = `${f[position]} ${outcome} ${pattern}`
    const place = { index: index[position]!, fromNs: time[position]! }
    const group = groups.get(id)
    if (group !== undefined) {
      group.count++
      group.last = place
      if (group.error !== example) group.error = pattern
    } else
      groups.set(id, {
        f: printableLine(history.fs[f[position]!]!, 60),
        outcome,
        error: example,
        example,
        count: 1,
        first: place,
        last: place,
      })
  }
  return [...groups.values()].sort((a, b) => b.count - a.count)
}
