/**
 * Formats reads that are out of bounds. The summary states the bound, which depends on all adds. The proof lists the
 * read and the fewest acknowledged adds that contradict it, chosen largest first.
 */
import type { Anomaly } from '../../core/checker.ts'
import { type History, NEMESIS, OK } from '../../core/history/history.ts'
import { makeAnomaly, pluralize } from '../../shared/format.ts'
import type { OutOfBoundsRead } from './bounds.ts'

export const formatOutOfBounds = (
  history: History,
  type: 'too-low' | 'too-high',
  wrongReads: readonly OutOfBoundsRead[],
  initial: number,
): Anomaly | undefined => {
  const [example] = wrongReads
  if (example === undefined) return undefined
  const { start, end, value, lower, upper, isCurrent } = example
  const { process } = history.columns
  const [low, high] = hasNegativeAdds(history)
    ? [', counting every negative add that may have come', ', leaving out every negative add that may not have come']
    : ['', '']
  const why =
    type === 'too-low'
      ? `the adds acknowledged before the read began make it ${lower} at least${low}`
      : `the adds attempted before the read was over make it ${upper} at most${high}`
  const outside = `the adds attempted before the read was over allow only ${lower} to ${upper}`
  const summary =
    `${pluralize(wrongReads.length, 'read')} ${type.replace('-', ' ')}: process ${process[start]} read ${value} ` +
    `between ${history.moment(start)} and ${history.moment(end)}, but ${isCurrent ? why : outside}`
  const adds = isCurrent ? findProof(history, example, initial) : []
  return makeAnomaly(history, type, summary, [start, ...adds])
}

const hasNegativeAdds = ({ columns: { f, value }, fs, length }: History): boolean => {
  for (let position = 0; position < length; position++)
    if (fs[f[position]!] === 'add' && (value.at(position) as number) < 0) return true
  return false
}

/** Finds the smallest set of adds that were acknowledged before the read began and suffice to put it out of bounds. */
const findProof = (history: History, { start, value, lower }: OutOfBoundsRead, initial: number): readonly number[] => {
  const sign = value < lower ? 1 : -1
  const largestFirst = listAcknowledgedAdds(history, start)
    .map((at) => ({ at, amount: sign * (history.columns.value.at(at) as number) }))
    .filter(({ amount }) => amount > 0)
    .sort((a, b) => b.amount - a.amount || a.at - b.at)
  let shortfall = sign * (value - initial)
  const proof: number[] = []
  for (const { at, amount } of largestFirst) {
    if (shortfall < 0) break
    proof.push(at)
    shortfall -= amount
  }
  return proof
}

const listAcknowledgedAdds = (history: History, position: number): readonly number[] => {
  const { type, process, f, partner } = history.columns
  const acked: number[] = []
  for (let at = 0; at < position; at++)
    if (type[at] === OK && process[at] !== NEMESIS && history.fs[f[at]!] === 'add') acked.push(partner[at]!)
  return acked
}
