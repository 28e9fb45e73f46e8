/** Explains a list-append dependency in words, and names the transactions whose reads prove it. */
import { NONE } from '../../../core/history/history.ts'
import { RW, WR } from '../../../shared/relations.ts'
import { APPEND, listMicroOperationsOfKind, READ, readCodes } from '../columns.ts'
import type { DependencyReason } from '../cycles.ts'
import { formatKey, formatList, formatRead, formatValue } from '../describe.ts'
import type { DependencyEdge } from '../paths.ts'
import { isUnread, itemAfter, type ListVersionOrders, lastElement } from './versions.ts'

export const explainAppendDependency = (
  versions: ListVersionOrders,
  step: DependencyEdge,
): DependencyReason | undefined => {
  if (step.relation === WR) return explainWriteRead(versions, step)
  return step.relation === RW ? explainReadWrite(versions, step) : explainWriteWrite(versions, step)
}

const explainWriteRead = (versions: ListVersionOrders, { from, to }: DependencyEdge): DependencyReason | undefined => {
  const { transactions, writers } = versions
  for (const read of listMicroOperationsOfKind(transactions, to, READ)) {
    const { length } = readCodes(transactions, read)
    if (length === 0) continue
    const key = transactions.key[read]!
    const append = writers.of(key, lastElement(transactions, read, length))
    if (append === NONE || transactions.owner[append] !== from) continue
    const value = formatValue(transactions, transactions.value[append]!)
    const [name, list] = [formatKey(transactions, key), formatRead(transactions, read)]
    return {
      witnesses: [],
      why: (one, other) => `${other}'s read of ${name} = ${list} saw ${one}'s append of ${value}`,
    }
  }
  return undefined
}

const explainReadWrite = (versions: ListVersionOrders, { from, to }: DependencyEdge): DependencyReason | undefined => {
  const { transactions, following, end } = versions
  for (const read of listMicroOperationsOfKind(transactions, from, READ)) {
    const key = transactions.key[read]!
    const next = itemAfter(versions, read, readCodes(transactions, read).length)
    if (next === NONE) continue
    const after = next < end[key]! ? following[next]! : NONE
    for (const append of listMicroOperationsOfKind(transactions, to, APPEND)) {
      if (transactions.key[append] !== key) continue
      if (after === NONE ? !isUnread(versions, append) : append !== after) continue
      const value = formatValue(transactions, transactions.value[append]!)
      const list = formatList(transactions, readCodes(transactions, read))
      const isSeen = versions.item[append] !== NONE
      const evidence = isSeen ? '' : ', which no read saw'
      return {
        witnesses: isSeen ? longestReader(versions, key) : [],
        why: (one, other) =>
          `${one}'s read of ${formatKey(transactions, key)} = ${list} did not see ${other}'s append of ${value}${evidence}`,
      }
    }
  }
  return undefined
}

const explainWriteWrite = (versions: ListVersionOrders, { from, to }: DependencyEdge): DependencyReason | undefined => {
  const { transactions, item, begin } = versions
  for (const append of listMicroOperationsOfKind(transactions, to, APPEND)) {
    const key = transactions.key[append]!
    if (item[append] === NONE && !isUnread(versions, append)) continue
    const before = appendBefore(versions, append)
    if (before === NONE || transactions.owner[before] !== from) continue
    const [first, second] = [before, append].map((at) => formatValue(transactions, transactions.value[at]!))
    const shown = transactions.names.lists.items.subarray(begin[key]!, item[append]! + 1)
    const evidence = item[append] === NONE ? ', which no read saw' : `, as ${formatList(transactions, shown)} shows`
    return {
      witnesses: longestReader(versions, key),
      why: (one, other) =>
        `${other} appended ${second} to ${formatKey(transactions, key)} behind ${one}'s append of ${first}${evidence}`,
    }
  }
  return undefined
}

/** The append that precedes `append` in the version order, skipping failed ones, or NONE. */
const appendBefore = (versions: ListVersionOrders, append: number): number => {
  const { transactions, item, begin, end, following } = versions
  const key = transactions.key[append]!
  const from = item[append] === NONE ? end[key]! : item[append]!
  for (let at = from - 1; at >= begin[key]!; at--)
    if (following[at] !== NONE && item[following[at]!] === at) return following[at]!
  return NONE
}

const longestReader = ({ transactions, longest }: ListVersionOrders, key: number): readonly number[] =>
  longest[key] === NONE ? [] : [transactions.owner[longest[key]!]!]
