import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { unlimited, type Verdict } from '../../core/checker.ts'
import { type EventInput, History } from '../../core/history/history.ts'
import { findBroadcastViolations } from '../../testing/broadcast-oracle.ts'
import { expectMinimalProofs } from '../../testing/minimal-proofs.ts'
import { propertyRuns } from '../../testing/runs.ts'
import { listAnomalies } from '../../testing/verdicts.ts'
import { type BroadcastPromise, broadcastPromises, createBroadcastChecker } from './index.ts'

const numRuns = propertyRuns(120)

/** Builds a sequential history from lines `NODE broadcast MESSAGE [after …]` and `NODE read MESSAGE …`. */
const parseNodeHistory = (...text: readonly string[]): History =>
  History.from(
    text.flatMap((line, nth): EventInput[] => {
      const [node = '', f = '', ...rest] = line.split(' ')
      const numbers = rest.filter((word) => word !== 'after').map(Number)
      const call = { process: nth, node, f }
      if (f === 'read')
        return [
          { ...call, type: 'invoke', value: null },
          { ...call, type: 'ok', value: numbers },
        ]
      const [message = 0, ...after] = numbers
      return [
        { ...call, type: 'invoke', value: message },
        { ...call, type: 'ok', value: rest.includes('after') ? { message, after } : message },
      ]
    }),
  )
const judge = (promise: BroadcastPromise, ...text: readonly string[]): Verdict =>
  createBroadcastChecker({ promise })(parseNodeHistory(...text), unlimited)

describe('reliable broadcast', () => {
  const sent = ['a broadcast 1', 'b broadcast 2']

  test('is valid when every node delivers every message, in any order', () => {
    const text = [...sent, 'a read 1 2', 'b read 2 1', 'c read 2 1']
    expect(judge('reliable', ...text)).toMatchObject({
      valid: true,
      stats: { broadcasts: 2, acknowledged: 2, reads: 3, stale: 0 },
    })
  })

  // Cachin, Guerraoui and Rodrigues, section 3.2: the sender crashes before it has sent to all.
  test('is violated when only some nodes deliver a message; best-effort is not', () => {
    const text = ['a broadcast 1', 'b read 1', 'c read']
    expect(listAnomalies(judge('reliable', ...text))).toMatchObject([
      {
        type: 'disagreement',
        ops: [0, 2, 4],
        summary:
          '1 message delivered by some and not by others: 1; process 1 at b, reading at event 3, found 1, ' +
          'and process 2 at c, reading at event 5, did not',
      },
    ])
    expect(judge('best-effort', ...text).valid).toBe(true)
  })

  // Maelstrom's doc/03-broadcast/02-performance.md: messages sent once into a partition.
  test('reports an acknowledged message that no node delivers as lost', () => {
    expect(listAnomalies(judge('reliable', 'a broadcast 1', 'a read', 'b read'))).toMatchObject([
      { type: 'lost', ops: [0, 4], elements: [1] },
    ])
  })

  test('reports duplicates and phantoms, and so do all other broadcast guarantees', () => {
    for (const promise of broadcastPromises) {
      expect(listAnomalies(judge(promise, 'a broadcast 1', 'a read 1 1'))).toMatchObject([
        { type: 'duplicated', ops: [0, 2], elements: [1] },
      ])
      expect(listAnomalies(judge(promise, 'a broadcast 1', 'a read 1 7'))).toMatchObject([
        { type: 'phantom', ops: [2], elements: [7] },
      ])
    }
  })

  test('cannot be checked if a node has no final read', () => {
    expect(judge('reliable', 'a broadcast 1', 'b read 1')).toMatchObject({
      reason: 'not read in the end: a',
    })
  })
})

describe('delivery order', () => {
  // Hadzilacos and Toueg 1994, section 4.1: "if a process broadcasts m before it broadcasts m', …".
  test('FIFO is violated if a node delivers the second message of a sender before, or without, the first', () => {
    const sent = ['a broadcast 1', 'a broadcast 2']
    for (const read of ['b read 2 1', 'b read 2'])
      expect(listAnomalies(judge('fifo', ...sent, read, 'a read 1 2'))[0]).toMatchObject({
        type: 'fifo-order',
        ops: [0, 2, 4],
      })
    expect(judge('reliable', ...sent, 'b read 2 1', 'a read 1 2').valid).toBe(true)
  })

  test('FIFO does not order concurrent broadcasts', () => {
    const events: EventInput[] = [
      { process: 0, node: 'a', type: 'invoke', f: 'broadcast', value: 1 },
      { process: 1, node: 'a', type: 'invoke', f: 'broadcast', value: 2 },
      { process: 0, node: 'a', type: 'ok', f: 'broadcast', value: 1 },
      { process: 1, node: 'a', type: 'ok', f: 'broadcast', value: 2 },
      { process: 2, node: 'a', type: 'invoke', f: 'read', value: null },
      { process: 2, node: 'a', type: 'ok', f: 'read', value: [2, 1] },
    ]
    const verdict = createBroadcastChecker({ promise: 'fifo' })(History.from(events), unlimited)
    expect(verdict.valid).toBe(true)
  })

  // Hadzilacos and Toueg 1994, section 4.2: FIFO order alone lets a reply overtake the original message.
  test('causal order is violated when a reply overtakes the original message; FIFO order is not', () => {
    const text = ['a broadcast 1', 'b broadcast 2 after 1', 'c read 2 1', 'a read 1 2', 'b read 1 2']
    expect(listAnomalies(judge('causal', ...text))).toMatchObject([
      {
        type: 'causal-order',
        ops: [0, 2, 4],
        summary:
          '1 delivery out of order: process 2 at c, reading at event 5, found 2 before 1, but b had delivered 1 ' +
          'when it broadcast 2',
      },
    ])
    expect(judge('fifo', ...text).valid).toBe(true)
  })

  test('causal order is enforced along a chain of three messages', () => {
    const sent = ['a broadcast 1', 'b broadcast 2 after 1', 'c broadcast 3 after 2']
    const all = ['a read 1 2 3', 'b read 1 2 3']
    expect(judge('causal', ...sent, ...all, 'c read 1 2 3').valid).toBe(true)
    expect(listAnomalies(judge('causal', ...sent, ...all, 'c read 3 1 2'))[0]).toMatchObject({
      type: 'causal-order',
    })
  })

  // Hadzilacos and Toueg 1994, section 4.3: under causal order, processes may deliver concurrent messages in any order.
  test('delivering concurrent messages in different orders violates total order, but not causal order', () => {
    const text = ['a broadcast 1', 'b broadcast 2', 'a read 1 2', 'b read 2 1']
    expect(listAnomalies(judge('total', ...text))).toMatchObject([
      { type: 'total-order', ops: [0, 2, 4, 6], elements: [1, 2] },
    ])
    expect(judge('causal', ...text).valid).toBe(true)
  })
})

describe('the broadcast checker', () => {
  const withReadDelay = (seconds: number): History =>
    History.from<EventInput>([
      { process: 0, node: 'a', type: 'invoke', f: 'broadcast', value: 1, time: 0 },
      { process: 0, node: 'a', type: 'info', f: 'broadcast', value: 1, time: 1e9 },
      { process: 1, node: 'a', type: 'invoke', f: 'read', value: null, time: 2e9 },
      { process: 1, node: 'a', type: 'ok', f: 'read', value: [1], time: 3e9 },
      { process: 2, node: 'b', type: 'invoke', f: 'read', value: null, time: (3 + seconds) * 1e9 },
      { process: 2, node: 'b', type: 'ok', f: 'read', value: [], time: (4 + seconds) * 1e9 },
    ])

  test('once one node delivers an unacknowledged message, requires all nodes to deliver it within the grace period', () => {
    const check = createBroadcastChecker({ graceMs: 1000 })
    expect(listAnomalies(check(withReadDelay(1), unlimited))[0]?.type).toBe('disagreement')
    expect(check(withReadDelay(0.9), unlimited)).toMatchObject({
      reason: 'shown too late to be judged: 1',
    })
  })

  test('counts stale reads and the messages that they lack', () => {
    const text = ['a broadcast 1', 'b read', 'a read 1', 'b read 1']
    expect(judge('reliable', ...text).stats).toMatchObject({ staleReads: 1, stale: 1 })
  })

  test('checks only the selected channel', () => {
    const call = (process: number, f: string, value: unknown): EventInput[] => [
      { process, node: 'a', type: 'invoke', f, key: 'x', value: f === 'read' ? null : value },
      { process, node: 'a', type: 'ok', f, key: 'x', value },
    ]
    const history = History.from([...call(0, 'broadcast', 1), ...call(0, 'read', [])])
    expect(listAnomalies(createBroadcastChecker({ channel: 'x' })(history, unlimited))[0]?.summary).toContain(
      'channel x: 1 of 1 acknowledged message lost',
    )
    expect(createBroadcastChecker({ channel: 'y' })(history, unlimited).valid).toBe('unknown')
  })

  test('returns unknown for other operations, for a message broadcast twice, and when it runs out of time', () => {
    const other = [{ process: 0, type: 'invoke', f: 'add', value: 1 }] as const
    expect(createBroadcastChecker({})(History.from(other), unlimited)).toMatchObject({
      valid: 'unknown',
    })
    const twice = parseNodeHistory('a broadcast 1', 'b broadcast 1')
    expect(createBroadcastChecker({})(twice, unlimited)).toMatchObject({
      reason: 'broadcast cannot read this history: operation 2: 1 is the message of operation 0 as well',
    })
    const exceeded = { exceeded: () => 'out of time' }
    expect(createBroadcastChecker({})(parseNodeHistory('a read'), exceeded)).toMatchObject({
      reason: 'out of time',
    })
  })
})

/** Generators for the node, timing and outcome of an operation. Each operation has its own process. */
const operationFields = {
  node: fc.constantFrom('a', 'b', 'c'),
  start: fc.double({ min: 0, max: 1, noNaN: true }),
  length: fc.double({ min: 0, max: 0.6, noNaN: true }),
  outcome: fc.constantFrom('ok', 'ok', 'ok', 'info', 'fail'),
} as const
const scenarios = fc.record({
  broadcasts: fc.array(fc.record({ ...operationFields, after: fc.uniqueArray(fc.nat({ max: 3 }), { maxLength: 2 }) }), {
    minLength: 1,
    maxLength: 4,
  }),
  reads: fc.array(
    fc.record({
      ...operationFields,
      isLate: fc.boolean(),
      messages: fc.oneof(
        { weight: 5, arbitrary: fc.shuffledSubarray([0, 1, 2, 3], { minLength: 1 }) },
        { weight: 1, arbitrary: fc.array(fc.nat({ max: 4 }), { maxLength: 5 }) },
      ),
    }),
    { minLength: 1, maxLength: 5 },
  ),
  /** Whether reads contain only messages that are broadcast at some point. */
  hasNoPhantoms: fc.constantFrom(true, true, true, false),
})

interface TimedEvent {
  readonly at: number
  readonly event: EventInput
}

/** Builds a history from random broadcasts and reads. The n-th broadcast sends the message n, counting from 0. */
const buildHistory = ({
  broadcasts,
  reads,
  hasNoPhantoms,
}: typeof scenarios extends fc.Arbitrary<infer T> ? T : never): History => {
  const sent = broadcasts.flatMap(({ node, start, length, outcome, after }, message): readonly TimedEvent[] => {
    const call = { process: message, node, f: 'broadcast' }
    const value = outcome === 'ok' ? { message, after } : message
    return [
      { at: start, event: { ...call, type: 'invoke', value: message } },
      { at: start + length, event: { ...call, type: outcome, value } as EventInput },
    ]
  })
  const shown = reads.flatMap(({ node, start, length, outcome, messages, isLate }, nth): readonly TimedEvent[] => {
    const call = { process: broadcasts.length + nth, node, f: 'read' }
    // Many reads are final reads, after the history is quiescent.
    const at = start + (isLate ? 2 : 0)
    const list = messages.filter((message) => !hasNoPhantoms || message < broadcasts.length)
    return [
      { at, event: { ...call, type: 'invoke', value: null } },
      { at: at + length, event: { ...call, type: outcome, value: list } as EventInput },
    ]
  })
  const all = [...sent, ...shown].toSorted((a, b) => a.at - b.at)
  return History.from(all.map(({ event }) => event))
}

describe.each(broadcastPromises)('on random histories of %s broadcast', (promise) => {
  test('the checker agrees with the oracle, and every proof is minimal', async () => {
    const check = createBroadcastChecker({ promise })
    await fc.assert(
      fc.property(scenarios.map(buildHistory), (history) => {
        const anomalies = listAnomalies(check(history, unlimited))
        const types = anomalies.map(({ type }) => type)
        expect(types.toSorted()).toEqual([...findBroadcastViolations(history, promise)].toSorted())
        expectMinimalProofs(history, check)
      }),
      { numRuns },
    )
  })
})
