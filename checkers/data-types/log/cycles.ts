/**
 * Cycles of transactions (Adya 1999). A transaction comes before another one that polled its messages (`wr`), and before one
 * with a later message in the same partition (`ww`). A cycle of `ww` alone is G0, any other one is G1c. Kafka does not isolate
 * the messages of transactions from each other, so `ww` counts only if that is promised.
 */
import { FAIL } from '../../core/history/history.ts'
import { cyclesOf } from '../../shared/cycles.ts'
import { digraph, Edges } from '../../shared/graph.ts'
import type { Finding } from './findings.ts'
import type { Message, Partition } from './partitions.ts'
import type { LogOperation } from './records.ts'

const WW = 1
const WR = 2
const MOST = 10

export const findCycles = (
  operations: readonly LogOperation[],
  partitions: ReadonlyMap<string, Partition>,
  isIsolated: boolean,
): readonly Finding[] => {
  if (!operations.some(({ f }) => f === 'txn')) return []
  const numbers = new Map(operations.map((operation, number) => [operation, number]))
  const edges = new Edges(operations.length)
  /** By edge: a message that proves it. */
  const proofs = new Map<string, { readonly message: Message; readonly relation: number }>()
  const add = (from: LogOperation, to: LogOperation, message: Message, relation: number): void => {
    const [a, b] = [numbers.get(from)!, numbers.get(to)!]
    edges.add(a, b, relation)
    // A cycle is G0 where it can be.
    const edge = `${a} ${b}`
    if (relation === WW || !proofs.has(edge)) proofs.set(edge, { message, relation })
  }
  for (const operation of operations)
    for (const part of operation.parts)
      for (const [, value] of part.kind === 'poll' ? part.messages : []) {
        const message = partitions.get(part.partition)!.message(value)
        if (message.sender !== undefined) add(message.sender, operation, message, WR)
      }
  for (const partition of isIsolated ? partitions.values() : []) {
    const sent = [...partition.first.values()]
      .filter(({ message, offset }) => message.offset === offset)
      .filter(({ message: { sender } }) => sender !== undefined && sender.type !== FAIL)
      .toSorted((a, b) => a.offset - b.offset)
    sent.slice(1).forEach(({ message }, at) => {
      add(sent[at]!.message.sender!, message.sender!, message, WW)
    })
  }
  return cyclesOf(digraph(edges), MOST).cycles.map((cycle) => {
    const links = cycle.map((from, at) => proofs.get(`${from} ${cycle[(at + 1) % cycle.length]}`)!)
    const isG0 = links.every(({ relation }) => relation === WW)
    const steps = links.map(
      ({ message, relation }) =>
        `${relation === WW ? 'the next one sent, behind it,' : 'the next one polled'} message ${message.value}`,
    )
    return {
      type: isG0 ? 'G0' : 'G1c',
      message: links[0]!.message,
      operations: cycle.map((number) => operations[number]!),
      why: `${cycle.length} transactions each come before the next one, and the last before the first: ${steps.join(', ')}`,
    }
  })
}
