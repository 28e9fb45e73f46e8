/** Explains a register dependency in words, and names the transactions that prove it. */
import { NONE } from '../../../core/history/history.ts'
import { RW, WR } from '../../../shared/relations.ts'
import { READ } from '../columns.ts'
import type { DependencyReason } from '../cycles.ts'
import { formatKey, formatValue, operation } from '../describe.ts'
import { precedesInRealTime } from '../orders.ts'
import type { DependencyEdge } from '../paths.ts'
import type { RegisterVersionOrder } from './order.ts'
import { codeOfVersion, findVersionWriter, forEachVersionAccess, keyOfVersion } from './versions.ts'

export const explainRegisterDependency = (
  order: RegisterVersionOrder,
  step: DependencyEdge,
): DependencyReason | undefined =>
  step.relation === WR ? explainWriteRead(order, step) : explainOverwrite(order, step)

/** Yields a transaction's external reads if `reads` is true, and otherwise its final writes. */
function* externalAccesses({ versions }: RegisterVersionOrder, one: number, reads: boolean): Iterable<number> {
  const { first, end, kind } = versions.transactions
  for (let at = first[one]!; at < end[one]!; at++)
    if (versions.version[at] !== NONE && (kind[at] === READ) === reads) yield at
}

const explainWriteRead = (order: RegisterVersionOrder, { from, to }: DependencyEdge): DependencyReason | undefined => {
  const { versions } = order
  for (const read of externalAccesses(order, to, true))
    if (findVersionWriter(versions, versions.version[read]!) === from) {
      const words = formatAssignment(order, versions.version[read]!)
      return { witnesses: [], why: (one, other) => `${other} read ${words}, which ${one} wrote` }
    }
  return undefined
}

const explainOverwrite = (
  order: RegisterVersionOrder,
  { from, to, relation }: DependencyEdge,
): DependencyReason | undefined => {
  const { versions } = order
  const { key } = versions.transactions
  const writes = new Map([...externalAccesses(order, to, false)].map((at) => [key[at]!, at]))
  for (const first of externalAccesses(order, from, relation === RW)) {
    const second = writes.get(key[first]!)
    if (second === undefined) continue
    const [before, after] = [versions.version[first]!, versions.version[second]!]
    const source = before === after ? undefined : explainVersionOrder(order, before, after)
    if (source === undefined) continue
    const verb = relation === RW ? 'read' : 'wrote'
    const [old, later] = [formatAssignment(order, before), formatVersionValue(order, after)]
    const isInitial = before >= versions.transactions.owner.length
    return {
      witnesses: source.witnesses,
      why: (one, other) =>
        isInitial
          ? `${one} read the initial ${old}, which ${other} overwrote with ${later}`
          : `${one} ${verb} ${old}, and ${other} wrote ${later}, which came later: ${source.words}`,
    }
  }
  return undefined
}

interface VersionOrderReason {
  readonly words: string
  readonly witnesses: readonly number[]
}

/** Explains why version `before` precedes version `after` of the same register. */
const explainVersionOrder = (
  order: RegisterVersionOrder,
  before: number,
  after: number,
): VersionOrderReason | undefined => {
  const { versions, shown, pairs, zones, timed } = order
  const { transactions, version } = versions
  const key = keyOfVersion(versions, before)
  if (before >= transactions.owner.length) return { words: '', witnesses: [] }
  const [old, later] = [formatVersionValue(order, before), formatVersionValue(order, after)]
  for (const read of externalAccesses(order, transactions.owner[after]!, true))
    if (version[read] === before && shown.update[read] === after && isPair(pairs, before, after)) {
      const name = operation(transactions, transactions.owner[after]!)
      return { words: `${name} read ${old} before it wrote ${later}`, witnesses: [] }
    }
  const ended = timed(key) ? zones!.ended[before]! : NONE
  const began = ended === NONE ? NONE : zones!.began[after]!
  if (began !== NONE && precedesInRealTime(transactions, ended, began))
    return {
      words:
        `${operation(transactions, ended)} left ${old} and had ended ` +
        `before ${operation(transactions, began)} began, which found ${later}`,
      witnesses: [ended, began],
    }
  return isPair(pairs, before, after) ? explainByProcessOrder(order, before, after) : undefined
}

const isPair = (pairs: readonly (readonly [number, number])[], before: number, after: number): boolean =>
  pairs.some(([one, other]) => one === before && other === after)

/**
 * Explains a version order by `sequential-keys`: finds a process that saw or wrote `before`, and then `after` in its
 * next transaction on the register.
 */
const explainByProcessOrder = (
  order: RegisterVersionOrder,
  before: number,
  after: number,
): VersionOrderReason | undefined => {
  const { versions } = order
  const { transactions } = versions
  const key = keyOfVersion(versions, before)
  const last = new Map<number, { readonly one: number; readonly left: number }>()
  let source: VersionOrderReason | undefined
  for (let one = 0; one < transactions.size && source === undefined; one++) {
    const process = transactions.process[one]!
    forEachVersionAccess(versions, one, (found, left) => {
      if (keyOfVersion(versions, found) !== key) return
      const known = last.get(process)
      if (known?.left === before && found === after)
        source = {
          words:
            `process ${process} left ${formatVersionValue(order, before)} in ${operation(transactions, known.one)} ` +
            `before it found ${formatVersionValue(order, after)} in ${operation(transactions, one)}`,
          witnesses: [known.one, one],
        }
      last.set(process, { one, left })
    })
  }
  return source
}

/** Formats a version as "x = 3". */
const formatAssignment = (order: RegisterVersionOrder, version: number): string =>
  `${formatKey(order.versions.transactions, keyOfVersion(order.versions, version))} = ${formatVersionValue(order, version)}`

const formatVersionValue = ({ versions }: RegisterVersionOrder, version: number): string =>
  formatValue(versions.transactions, codeOfVersion(versions, version))
