/** The scenarios from the tests of Jepsen's Kafka checker (jepsen.tests.kafka), and histories in its format. */
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { unlimited } from '../../core/checker.ts'
import { type EventInput, History, type OpType } from '../../core/history/history.ts'
import { propertyRuns } from '../../testing/runs.ts'
import { createLogChecker } from './index.ts'

type Call = readonly unknown[]
type Events = readonly EventInput[]

/**
 * Parses a list of messages. `x3=c` is message c at offset 3 of partition x; `x=c` is the same message without an
 * offset.
 */
const parse = (text: string) =>
  [...text.matchAll(/(\w)(\d*)=(\w+)/g)].map(([, partition, offset, message]) => ({
    partition: partition!,
    offset: offset === '' ? null : Number(offset),
    message,
  }))

const sends = (text: string): Call[] =>
  parse(text).map(({ partition, offset, message }) => ['send', partition, [offset, message]])

const pollCall = (text: string): Call => {
  const polled: Record<string, unknown[]> = {}
  for (const { partition, offset, message } of parse(text))
    polled[partition] = [...(polled[partition] ?? []), [offset, message]]
  return ['poll', polled]
}

const stripResults = (calls: readonly Call[]): Call[] =>
  calls
    .filter(([kind]) => kind !== 'rebalance')
    .map(([kind, partition, sent]) => (kind === 'poll' ? [kind] : [kind, partition, (sent as Call)[1]]))

const operation = (process: number, type: OpType, f: string, calls: readonly Call[]): Events => [
  { process, type: 'invoke', f, value: stripResults(calls) },
  { process, type, f, value: calls },
]
const send = (process: number, text: string, type: OpType = 'ok') => operation(process, type, 'send', sends(text))
const poll = (process: number, text: string, type: OpType = 'ok') => operation(process, type, 'poll', [pollCall(text)])
const txn = (process: number, type: OpType, ...calls: readonly Call[]) => operation(process, type, 'txn', calls)
const join = (process: number, f: string, value: Call, type: OpType = 'ok'): Events => [
  { process, type: 'invoke', f, value },
  { process, type, f, value },
]
const concurrently = (...operations: readonly Events[]): Events => [
  ...operations.map(([invocation]) => invocation!),
  ...operations.map(([, completion]) => completion!),
]

/** Checks a history. Returns `valid`, `unknown`, or each anomaly with its messages, such as `lost-write ab`. */
const judge = (operations: readonly Events[], options: Parameters<typeof createLogChecker>[0] = {}) => {
  const verdict = createLogChecker(options)(History.from(operations.flat()), unlimited)
  if (verdict.valid !== false) return verdict.valid === true ? 'valid' : 'unknown'
  const found = verdict.anomalies.map(({ type, elements }) => `${type} ${elements!.join('')}`)
  return found.sort().join(', ')
}

/** Setup: one client sends five messages, and another polls them all. */
const filled = [send(8, 'x0=a x1=b x2=c x3=d x4=e'), poll(9, 'x0=a x1=b x2=c x3=d x4=e')]
const skipping = (...between: readonly Events[]) => [...filled, poll(1, 'x0=a'), ...between, poll(1, 'x2=c')]
const repeating = (...between: readonly Events[]) => [...filled, poll(1, 'x0=a x1=b'), ...between, poll(1, 'x1=b x2=c')]
const descending = (...between: readonly Events[]) => [send(1, 'x3=c x4=d'), ...between, send(1, 'x1=a x2=b')]
const aborted = [...filled, txn(1, 'ok', pollCall('x0=a')), txn(1, 'fail', pollCall('x1=b x2=c'))]
const torn = [send(1, 'x=a y0=b', 'info'), send(2, 'y=c', 'info'), poll(3, 'y1=c')]
const indeterminateSend = [send(1, 'x0=a y=b', 'info'), send(2, 'x0=c'), poll(3, 'x0=c')]
const subscribed = [...filled, join(1, 'subscribe', ['x'])]

type Scenario = readonly [name: string, expected: string, operations: readonly Events[]]

const agreeing: readonly Scenario[] = [
  ['two sends report one offset', 'inconsistent-offsets b', [send(1, 'x537=a'), send(2, 'x537=b')]],
  ['a send of unknown outcome reports a used offset', 'valid', indeterminateSend],
  [
    'a poll confirms an indeterminate send that reported a used offset',
    'inconsistent-offsets a',
    [...indeterminateSend, poll(4, 'y5=b')],
  ],
  [
    'a poll and an indeterminate send report different offsets for a message',
    'duplicate b, inconsistent-offsets c',
    [send(1, 'x0=a'), send(2, 'x1=c x3=b x4=d', 'info'), poll(3, 'x0=a x1=b')],
  ],
  ['a message of a failed send is polled', 'G1a a', [send(1, 'x=a y=b', 'fail'), poll(2, 'x0=a')]],
  [
    'a message is polled, but the messages before it never are',
    'lost-write ab',
    [send(1, 'x0=a'), send(1, 'x1=b x3=d'), send(2, 'x=c', 'info'), poll(1, 'x2=c')],
  ],
  [
    'a message is replaced at its offset',
    'inconsistent-offsets b, lost-write a',
    [send(1, 'x0=a'), send(1, 'x0=b x2=c'), poll(1, 'x0=b x2=c')],
  ],
  ['no message of a send of unknown outcome is polled', 'valid', torn],
  [
    'one message of an indeterminate send is polled and the other is skipped',
    'lost-write b',
    [...torn, poll(4, 'x0=a')],
  ],
  ['a client skips a message that another client polled', 'poll-skip b', skipping()],
  [
    'a client skips an acknowledged message that no client polls',
    'lost-write b, poll-skip b',
    [send(2, 'x0=a x2=b x3=c'), poll(1, 'x0=a'), poll(1, 'x3=c')],
  ],
  ['a client skips an unused offset', 'valid', [send(2, 'x0=a x2=b'), poll(1, 'x0=a'), poll(1, 'x2=b')]],
  ['a client skips a message after an assignment without the partition', 'valid', skipping(join(1, 'assign', ['y']))],
  [
    'a client skips a message after an assignment with the partition',
    'poll-skip b',
    skipping(join(1, 'assign', ['x', 'y'])),
  ],
  ['a client skips a message after a failed assignment', 'poll-skip b', skipping(join(1, 'assign', ['y'], 'fail'))],
  ['a client skips a message after a failed send', 'poll-skip b', skipping(send(1, 'y=z', 'fail'))],
  ['a client skips a message after a failed poll', 'poll-skip b', skipping(poll(1, 'x1=b', 'fail'))],
  [
    'a client skips a message after a subscription without the partition',
    'valid',
    skipping(join(1, 'subscribe', ['y'])),
  ],
  [
    'a client skips a message after a subscription with the partition',
    'valid',
    skipping(join(1, 'subscribe', ['x', 'y'])),
  ],
  ['a client polls a message again', 'nonmonotonic-poll b', repeating()],
  [
    'a client polls a message again after an assignment without the partition',
    'valid',
    repeating(join(1, 'assign', ['y'])),
  ],
  [
    'a client polls a message again after an assignment with the partition',
    'nonmonotonic-poll b',
    repeating(join(1, 'assign', ['x', 'y'])),
  ],
  [
    'a client polls a message again after a subscription without the partition',
    'valid',
    repeating(join(1, 'subscribe', ['y'])),
  ],
  [
    'a client polls a message again after a subscription with the partition',
    'valid',
    repeating(join(1, 'subscribe', ['x', 'y'])),
  ],
  ['an aborted transaction is repeated', 'valid', [...aborted, txn(1, 'ok', pollCall('x1=b x2=c'))]],
  [
    'an aborted transaction is repeated with an unknown outcome',
    'valid',
    [...aborted, txn(1, 'info', pollCall('x1=b x2=c'))],
  ],
  [
    'a client skips the messages that its aborted transaction polled',
    'poll-skip b',
    [...aborted, txn(1, 'ok', pollCall('x3=d'))],
  ],
  [
    'an aborted transaction skips the messages that an earlier aborted one polled',
    'poll-skip b',
    [...aborted, txn(1, 'fail', pollCall('x3=d'))],
  ],
  [
    'an indeterminate transaction skips the messages that an aborted one polled',
    'poll-skip b',
    [...aborted, txn(1, 'info', pollCall('x3=d'))],
  ],
  [
    'a message is polled only by an aborted transaction',
    'lost-write a',
    [send(2, 'x0=a x1=b'), txn(1, 'fail', pollCall('x0=a')), poll(3, 'x1=b')],
  ],
  ['a later send of a client gets a lower offset', 'nonmonotonic-send a', descending()],
  [
    'a send gets a lower offset after an assignment with the partition',
    'nonmonotonic-send a',
    descending(join(1, 'assign', ['x', 'y'])),
  ],
  [
    'a send gets a lower offset after a subscription with the partition',
    'nonmonotonic-send a',
    descending(join(1, 'subscribe', ['x', 'y'])),
  ],
  [
    'an indeterminate send gets a lower offset than the send before it',
    'nonmonotonic-send a',
    [send(1, 'x1=b'), send(1, 'x=a', 'info'), poll(2, 'x0=a x1=b')],
  ],
  ['a single poll skips a message', 'int-poll-skip b', [...filled, poll(1, 'x0=a x2=c')]],
  [
    'a single poll of an aborted transaction skips a message',
    'int-poll-skip b',
    [...filled, txn(1, 'fail', pollCall('x0=a x2=c'))],
  ],
  [
    'a message is skipped between two polls of one operation',
    'int-poll-skip b',
    [...filled, txn(1, 'ok', pollCall('x0=a'), pollCall('x2=c'))],
  ],
  [
    'a group member skips a message between two polls of one operation',
    'int-poll-skip b',
    [...subscribed, txn(1, 'ok', pollCall('x0=a'), pollCall('x2=c'))],
  ],
  [
    'a group member skips a message between two polls during a rebalance',
    'valid',
    [...subscribed, txn(1, 'ok', pollCall('x0=a'), pollCall('x2=c'), ['rebalance', ['x']])],
  ],
  ['a single poll returns decreasing offsets', 'int-nonmonotonic-poll a', [...filled, poll(1, 'x2=c x0=a')]],
  [
    'two polls of one operation return the same message',
    'int-nonmonotonic-poll c',
    [...filled, txn(1, 'ok', pollCall('x1=b x2=c'), pollCall('x2=c'))],
  ],
  [
    'a message of another client lies between two sends of one operation',
    'valid',
    [send(1, 'x1=a x=c'), send(2, 'x=b', 'info'), poll(3, 'x1=a x2=b x3=c')],
  ],
  ['the sends of one operation get decreasing offsets', 'int-nonmonotonic-send a', [send(1, 'x3=c x1=a')]],
  [
    'a poll reveals that the sends of an indeterminate operation got decreasing offsets',
    'int-nonmonotonic-send a',
    [send(1, 'x=b x=a', 'info'), poll(2, 'x2=a x4=b')],
  ],
  [
    'a message is polled at a different offset than its send reported',
    'duplicate a',
    [send(1, 'x1=a'), send(2, 'x=b', 'info'), poll(3, 'x2=b x3=a')],
  ],
  [
    'two messages each appear at the same two offsets',
    'duplicate ab, inconsistent-offsets b',
    [send(1, 'x0=a'), poll(2, 'x1=a'), send(1, 'x0=b'), poll(3, 'x1=b')],
  ],
  [
    'a failed poll returns a message at a different offset than its send reported',
    'duplicate a',
    [send(1, 'x1=a'), send(1, 'x2=b', 'fail'), poll(2, 'x11=a', 'fail')],
  ],
  [
    'polls lag behind, are empty, or have no result',
    'valid',
    [
      ...filled,
      join(1, 'assign', ['x']),
      txn(1, 'ok', ['poll', { x: [] }]),
      txn(1, 'ok', ['poll']),
      poll(1, 'x0=a'),
      join(1, 'assign', ['y']),
      join(1, 'assign', ['x']),
      poll(1, 'x0=a'),
    ],
  ],
  ['a poll has no offsets', 'valid', [send(1, 'x=a x=b'), poll(2, 'x=a x=b')]],
  ['polls catch up with the sends', 'valid', [poll(1, ''), send(1, 'x0=a x1=b'), poll(1, 'x0=a'), poll(1, 'x1=b')]],
  [
    'two transactions each poll a message of the other',
    'G1c b',
    [concurrently(txn(1, 'ok', ...sends('x0=a'), pollCall('y0=b')), txn(2, 'ok', ...sends('y0=b'), pollCall('x0=a')))],
  ],
  ['a transaction polls its own message', 'precommitted-read a', [txn(1, 'ok', ...sends('x0=a'), pollCall('x0=a'))]],
]

/** Scenarios in which schism deliberately disagrees with Jepsen. docs/reference/checkers.md gives the reasons. */
const different: readonly Scenario[] = [
  ['nothing is sent', 'unknown', [join(1, 'assign', ['x'])]],
  ['the last message is never polled', 'unknown', [send(1, 'x0=a x1=b'), poll(2, 'x0=a')]],
  [
    'a send gets a lower offset after an assignment without the partition',
    'nonmonotonic-send a',
    descending(join(1, 'assign', ['y'])),
  ],
  [
    'a send gets a lower offset after a subscription without the partition',
    'nonmonotonic-send a',
    descending(join(1, 'subscribe', ['y'])),
  ],
  ['a failed poll gets a message of a failed send', 'G1a a', [send(1, 'x2=a', 'fail'), poll(2, 'x12=a', 'fail')]],
  ['a client skips a message after an empty poll', 'poll-skip b', skipping(txn(1, 'ok', ['poll', { x: [] }]))],
  [
    'a client seeks to the beginning and polls again',
    'valid',
    [...filled, join(9, 'assign', [['x', 'beginning']]), poll(9, 'x0=a')],
  ],
  [
    'a client seeks to the beginning and misses the first message',
    'poll-skip a',
    [...filled, join(1, 'assign', [['x', 'beginning']]), poll(1, 'x1=b')],
  ],
]

describe('the log checker agrees with Jepsen:', () => {
  test.each(agreeing)('if %s, the result is %s', (_, expected, operations) => {
    expect(judge(operations)).toBe(expected)
  })

  test('a cycle through a message that is polled before its transaction ends is G1c-realtime', () => {
    const [invocation, completion] = txn(1, 'ok', ...sends('x0=a'), pollCall('y0=b'))
    const operations = [[invocation!], poll(2, 'x0=a'), send(3, 'y0=b'), [completion!]]
    expect(judge(operations)).toMatch(/^G1c-realtime/)
  })

  test('a cycle with ww edges is a violation only if transactions are isolated', () => {
    const all = poll(3, 'x0=a x1=b y0=c y1=d')
    const crossed = [concurrently(send(1, 'x0=a y1=d'), send(2, 'x1=b y0=c')), all]
    const mixed = [
      concurrently(send(1, 'x0=a y1=d'), txn(2, 'ok', pollCall('x0=a'), ...sends('y0=c'))),
      poll(3, 'y0=c y1=d'),
    ]
    expect([judge(crossed), judge(mixed)]).toEqual(['valid', 'valid'])
    expect(judge(crossed, { transactions: 'isolated' })).toMatch(/^G0/)
    expect(judge(mixed, { transactions: 'isolated' })).toMatch(/^G1c/)
  })

  test('with the option unseen: violation, a message that is never polled is a violation', () => {
    expect(judge([send(1, 'x0=a x1=b'), poll(2, 'x0=a')], { unseen: 'violation' })).toBe('unseen b')
  })
})

describe('the log checker deliberately differs from Jepsen:', () => {
  test.each(different)('if %s, the result is %s', (_, expected, operations) => {
    expect(judge(operations)).toBe(expected)
  })
})

const step = fc.record({
  thread: fc.nat(2),
  f: fc.constantFrom('txn', 'txn', 'txn', 'txn', 'assign', 'subscribe'),
  partitions: fc.subarray(['x', 'y'], { minLength: 1 }),
  /** A partition to send to, or the maximum number of messages to poll. */
  calls: fc.array(fc.constantFrom<string | number>('x', 'y', 0, 1, 2), {
    minLength: 1,
    maxLength: 3,
  }),
  type: fc.constantFrom<OpType>('ok', 'ok', 'ok', 'fail', 'info'),
  takesEffect: fc.boolean(),
})
type Step = typeof step extends fc.Arbitrary<infer S> ? S : never

/**
 * Simulates a correct Kafka with transactions and one consumer group. A consumer's position is an index into the
 * committed messages, not an offset.
 */
class Kafka {
  private readonly logs: Record<string, (readonly [number, number])[]> = { x: [], y: [] }
  private readonly committed: Record<string, number> = { x: 0, y: 0 }
  private readonly clients = [0, 1, 2].map((process) => ({
    process,
    isMember: false,
    positions: {} as Record<string, number>,
  }))
  private offset = 0

  perform({ thread, f, partitions, calls, type, takesEffect }: Step): Events {
    const client = this.clients[thread]!
    const { process, isMember } = client
    const kept = (name: string) => (isMember ? undefined : client.positions[name])
    const at = (names: readonly string[]) =>
      Object.fromEntries(names.map((name) => [name, kept(name) ?? this.committed[name]!]))
    if (type === 'info') this.clients[thread] = { process: process + 3, isMember: false, positions: {} }
    if (f !== 'txn') {
      if (type === 'ok') Object.assign(client, { isMember: f === 'subscribe', positions: at(partitions) })
      return join(process, f, partitions, type)
    }
    const positions = at(Object.keys(client.positions))
    const done = calls.map((call): Call => {
      if (typeof call === 'string') return ['send', call, [this.offset, this.offset++]]
      const polled = Object.entries(positions).map(([name, from]) => {
        const messages = this.logs[name]!.slice(from, from + call)
        positions[name] = from + messages.length
        return [name, messages]
      })
      return ['poll', Object.fromEntries(polled)]
    })
    if (type === 'ok' || (type === 'info' && takesEffect))
      for (const [kind, name, sent] of done) if (kind === 'send') this.logs[name as string]!.push(sent as never)
    if (type === 'ok') {
      client.positions = positions
      Object.assign(this.committed, positions)
    }
    return txn(process, type, ...done)
  }
}

test('a correct Kafka with aborts, crashes, lag and a consumer group is never a violation', async () => {
  await fc.assert(
    fc.property(fc.array(step, { minLength: 10, maxLength: 40 }), (steps) => {
      const kafka = new Kafka()
      expect(judge(steps.map((one) => kafka.perform(one)))).toMatch(/^(valid|unknown)$/)
    }),
    { numRuns: propertyRuns(80) },
  )
})
