/**
 * Finds dependency cycles among transactions (Adya 1999). There is a `wr` edge from the sender of a message to each
 * operation that polled it, and a `ww` edge to the sender of the next message in the partition. For example, if T1
 * sends a and polls b while T2 sends b and polls a, the two `wr` edges form a cycle.
 *
 * A cycle of only `ww` edges is G0, and any other cycle is G1c. Kafka interleaves the messages of different
 * transactions, so `ww` edges are added only if isolation is promised. G1c-realtime is a cycle of `wr` and real-time
 * edges.
 */
import { FAIL, OK } from '../../core/history/history.ts'
import { findShortCycles } from '../../shared/cycles.ts'
import { buildDigraph, EdgeList } from '../../shared/graph.ts'
import type { LogMessage, Partition } from './partitions.ts'
import type { LogOperation } from './records.ts'
import type { LogViolation } from './violations.ts'

const WW = 1
const WR = 2
const REAL_TIME = 4
const MAX_CYCLES = 10

/**
 * Whether an operation combines a send with another send or a poll. The cycle search runs only if some operation does.
 */
const isTransaction = ({ parts }: LogOperation): boolean =>
  parts.length > 1 && parts.some(({ kind }) => kind === 'send')

/** Calls `visit` for each polled message whose sender is known. */
const forEachRead = (
  operations: readonly LogOperation[],
  partitions: ReadonlyMap<string, Partition>,
  visit: (sender: LogOperation, poller: LogOperation, message: LogMessage) => void,
): void => {
  for (const operation of operations)
    for (const part of operation.parts)
      for (const [, value] of part.kind === 'poll' ? part.messages : []) {
        const message = partitions.get(part.partition)!.message(value)
        if (message.sender !== undefined) visit(message.sender, operation, message)
      }
}

export const findCycles = (
  operations: readonly LogOperation[],
  partitions: ReadonlyMap<string, Partition>,
  isIsolated: boolean,
): readonly LogViolation[] => {
  if (!operations.some(isTransaction)) return []
  const numbers = new Map(operations.map((operation, number) => [operation, number]))
  const edges = new EdgeList(operations.length)
  /** For each edge of the graph, a message that proves the dependency. */
  const proofs = new Map<string, { readonly message: LogMessage; readonly relation: number }>()
  const add = (from: LogOperation, to: LogOperation, message: LogMessage, relation: number): void => {
    const [a, b] = [numbers.get(from)!, numbers.get(to)!]
    edges.add(a, b, relation)
    // Prefer `ww`, so that a cycle is reported as G0 if possible.
    const edge = `${a} ${b}`
    if (relation === WW || !proofs.has(edge)) proofs.set(edge, { message, relation })
  }
  forEachRead(operations, partitions, (sender, poller, message) => add(sender, poller, message, WR))
  for (const partition of isIsolated ? partitions.values() : []) {
    const sent = [...partition.first.values()]
      .filter(({ message, offset }) => message.offset === offset)
      .filter(({ message: { sender } }) => sender !== undefined && sender.type !== FAIL)
      .toSorted((a, b) => a.offset - b.offset)
    sent.slice(1).forEach(({ message }, at) => {
      add(sent[at]!.message.sender!, message.sender!, message, WW)
    })
  }
  const { cycles } = findShortCycles(buildDigraph(edges), MAX_CYCLES)
  if (cycles.length === 0) return findRealTimeCycles(operations, partitions)
  return cycles.map((cycle) => {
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
      why: describeCycle(steps),
    }
  })
}

/**
 * Finds G1c-realtime: cycles of write-read and real-time edges. To encode real-time order in O(n) edges, the graph has
 * a chain of extra vertices, one for each completion.
 */
const findRealTimeCycles = (
  operations: readonly LogOperation[],
  partitions: ReadonlyMap<string, Partition>,
): readonly LogViolation[] => {
  const { length } = operations
  const numbers = new Map(operations.map((operation, number) => [operation, number]))
  const completed = operations.filter(({ type }) => type === OK)
  const edges = new EdgeList(length + completed.length)
  completed.forEach((operation, at) => {
    edges.add(numbers.get(operation)!, length + at, REAL_TIME)
    if (at > 0) edges.add(length + at - 1, length + at, REAL_TIME)
  })
  let before = 0
  for (const operation of operations.toSorted((a, b) => a.start - b.start)) {
    while (before < completed.length && completed[before]!.end < operation.start) before++
    if (before > 0) edges.add(length + before - 1, numbers.get(operation)!, REAL_TIME)
  }
  const reads = new Map<string, LogMessage>()
  forEachRead(operations, partitions, (sender, poller, message) => {
    // A message that was polled before it was sent is reported as `unexpected`.
    if (sender.start > poller.end) return
    const [from, to] = [numbers.get(sender)!, numbers.get(poller)!]
    edges.add(from, to, WR)
    reads.set(`${from} ${to}`, message)
  })
  return findShortCycles(buildDigraph(edges), MAX_CYCLES).cycles.map((vertices) => {
    const cycle = vertices.filter((vertex) => vertex < length)
    const links = cycle.map((from, at) => reads.get(`${from} ${cycle[(at + 1) % cycle.length]}`))
    const steps = links.map((message) =>
      message === undefined ? 'the next one began after it' : `the next one polled message ${message.value}`,
    )
    return {
      type: 'G1c-realtime',
      message: links.find((message) => message !== undefined)!,
      operations: cycle.map((number) => operations[number]!),
      why: describeCycle(steps),
    }
  })
}

const describeCycle = (steps: readonly string[]): string =>
  `${steps.length} transactions each come before the next one, and the last before the first: ${steps.join(', ')}`
