import { describe, expect, test } from 'vitest'
import type { Call, HistoryEvent } from '../../checkers/core/history/history.ts'
import { Scheduler } from '../backends/shared/simulated/scheduler.ts'
import { milliseconds } from '../base/clock.ts'
import { BrokenClient, DefiniteError, Refused } from '../base/errors.ts'
import type { Client } from '../plugin/client.ts'
import type { Generator } from '../plugin/generator.ts'
import { limit, once, repeat, sequence } from './generators/index.ts'
import { Interpreter } from './interpreter.ts'
import { simulate } from './simulate-calls.ts'

const write = { f: 'write', value: 1 }
const read = { f: 'read', value: null }

const outcomes = async (throws: Error, f: string) => {
  const history = await simulate({
    threads: 1,
    generator: limit(2, repeat({ f, value: 1 })),
    safe: ['read'],
    invoke: (_, __, nth) => (nth === 0 ? { afterMs: 5, throws } : { afterMs: 5 }),
  })
  return [...history].map(({ type, process }) => `${process} ${type}`)
}

/** Returns the events of one thread whose clients behave like `client`. A call times out after 100 ms. */
const interpret = (
  generator: Generator<Call>,
  client: (clock: Scheduler) => Omit<Client<Call>, 'close'>,
  onSent?: (invocation: HistoryEvent, statements: readonly string[]) => void,
) => {
  const clock = new Scheduler()
  const events: HistoryEvent[] = []
  const interpreter = new Interpreter<Call>({
    threads: 1,
    clock,
    safe: new Set(),
    timeoutMs: 100,
    nodeOf: () => 'n1',
    record: (event) => events[events.push({ ...event, index: events.length, time: 0 }) - 1]!,
    open: async () => ({ ...client(clock), close: async () => {} }),
    ...(onSent && { onSent }),
  })
  return { events, ended: clock.run(interpreter.run(generator, new AbortController().signal)) }
}

describe('completion types', () => {
  test('a call that returns a value is ok', async () => {
    const history = await simulate({ generator: once(write) })
    expect([...history].map(({ type }) => type)).toEqual(['invoke', 'ok'])
  })

  test('a DefiniteError completes the operation as fail, and the process continues', async () => {
    expect(await outcomes(new DefiniteError('refused'), 'write')).toEqual(['0 invoke', '0 fail', '0 invoke', '0 ok'])
  })

  test('any other error completes the operation as info, and the process never invokes again', async () => {
    expect(await outcomes(new Error('connection lost'), 'write')).toEqual(['0 invoke', '0 info', '1 invoke', '1 ok'])
  })

  test('an indeterminate call without side effects completes as fail', async () => {
    expect(await outcomes(new Error('connection lost'), 'read')).toEqual(['0 invoke', '0 fail', '0 invoke', '0 ok'])
  })

  test('a refusal completes as fail, with the observed value and no error', async () => {
    const history = await simulate({
      generator: once({ f: 'cas', value: [1, 2] }),
      invoke: () => ({ afterMs: 1, throws: new Refused([1, 2, 7]) }),
    })
    expect(history.event(1)).toMatchObject({ type: 'fail', value: [1, 2, 7] })
    expect(history.event(1).error).toBeUndefined()
  })

  test('an operation that takes too long is indeterminate, and its late answer is ignored', async () => {
    const history = await simulate({
      threads: 1,
      timeoutMs: 100,
      generator: limit(3, repeat(write)),
      invoke: (_, __, nth) => ({ afterMs: nth === 0 ? 150 : 80 }),
    })
    expect([...history].map(({ type, process, time }) => `${process} ${type} ${time / 1e6}`)).toEqual([
      '0 invoke 0',
      '0 info 100',
      '1 invoke 100',
      '1 ok 180',
      '1 invoke 180',
      '1 ok 260',
    ])
    expect(history.event(1).error).toBe('timed out after 100 ms')
  })
})

describe('clients', () => {
  test('a client is closed after an error, and reused after a success or a refusal', async () => {
    const clients: number[] = []
    await simulate({
      threads: 1,
      generator: limit(5, repeat(write)),
      invoke: (_, client, nth) => {
        clients.push(client)
        const throws = [undefined, new Refused(1), new DefiniteError('no'), new Error('lost'), undefined][nth]
        return throws === undefined ? { afterMs: 1 } : { afterMs: 1, throws }
      },
    })
    expect(clients).toEqual([0, 0, 0, 1, 2])
  })

  test('a client that throws synchronously fails like one that rejects', async () => {
    let nth = 0
    const { events, ended } = interpret(limit(3, repeat<Call>(write)), () => ({
      invoke: ({ value }) => {
        if (nth++ % 2 === 0) throw new DefiniteError('no')
        return Promise.resolve(value)
      },
    }))
    await ended
    const types = events.map(({ process, type }) => `${process} ${type}`)
    const ok = ['0 invoke', '0 ok']
    expect(types).toEqual(['0 invoke', '0 fail', ...ok, '0 invoke', '0 fail'])
  })

  test('a call that the client lists as safe is a fail when it times out', async () => {
    const generator = sequence<Call>(once({ f: 'dequeue', value: null }), once(write))
    const { events, ended } = interpret(generator, () => ({ invoke: () => new Promise(() => {}), safe: ['dequeue'] }))
    await ended
    const types = events.filter(({ type }) => type !== 'invoke').map(({ f, type }) => `${f} ${type}`)
    expect(types).toEqual(['dequeue fail', 'write info'])
  })

  test.each([
    ['at once', 5, ['0 invoke', '0 info']],
    // The operation has already timed out, and another has begun.
    ['late', 130, ['0 invoke', '0 info', '1 invoke']],
  ])('a client that throws BrokenClient %s ends the run, and its operation is indeterminate', async (_, ms, seen) => {
    const { events, ended } = interpret(limit(3, repeat<Call>(write)), (clock) => ({
      invoke: () =>
        new Promise((_, reject) => {
          clock.after(milliseconds(ms), () => reject(new BrokenClient('it printed garbage')))
        }),
    }))
    await expect(ended).rejects.toThrow('it printed garbage')
    expect(events.map(({ process, type }) => `${process} ${type}`)).toEqual(seen)
  })

  test('the timer of a wait that ended early has no effect', async () => {
    const asked: number[] = []
    const waiting = (until: number): Generator<Call> => ({
      step: ({ time }) => {
        asked.push(time / 1e6)
        return time < until ? { kind: 'pending', until, next: waiting(until) } : { kind: 'done' }
      },
      // Every event makes it wait for longer.
      update: () => waiting(until + milliseconds(50)),
    })
    await simulate({
      threads: 2,
      generator: sequence<Call>(once(write), waiting(milliseconds(20))),
      invoke: () => ({ afterMs: 10 }),
    })
    expect(asked).toEqual([0, 10, 70])
  })
})

describe('concurrency', () => {
  test('a completion is recorded before the next invocation of its thread', async () => {
    const history = await simulate({ threads: 1, generator: limit(50, repeat(read)) })
    expect([...history].map(({ type }) => type)).toEqual(
      Array.from({ length: 100 }, (_, place) => (place % 2 === 0 ? 'invoke' : 'ok')),
    )
  })

  test('every thread works, and no process has two operations open', async () => {
    const history = await simulate({ threads: 5, generator: limit(100, repeat(read)) })
    expect(new Set([...history].map(({ process }) => process)).size).toBe(5)
    expect([...history.operations()]).toHaveLength(100)
  })

  test('the run ends when the last operation has completed', async () => {
    const history = await simulate({
      threads: 3,
      generator: sequence<Call>(once(write), once(read)),
      invoke: ({ f }) => ({ afterMs: f === 'write' ? 500 : 1 }),
    })
    expect([...history].map(({ type, f }) => `${f} ${type}`)).toEqual([
      'write invoke',
      'read invoke',
      'read ok',
      'write ok',
    ])
  })
})

test('the statements of each operation are reported with its invocation, also after a timeout', async () => {
  const reported: unknown[] = []
  let calls = 0
  const client = {
    invoke: () => (++calls === 2 ? new Promise(() => {}) : Promise.resolve(1)),
    sent: () => [`statement ${calls}`],
  }
  const report = ({ index }: HistoryEvent, statements: readonly string[]) => reported.push([index, ...statements])
  await interpret(limit(3, repeat(write)), () => client, report).ended
  expect(reported).toEqual([
    [0, 'statement 1'],
    [2, 'statement 2'],
    [4, 'statement 3'],
  ])
})

describe('the node that served a call', () => {
  /** Writes at a client of n1 that sends each call to the next of `servers`. The server `hung` never answers. */
  const record = async (servers: readonly (string | undefined)[]) => {
    let sent = 0
    const { events, ended } = interpret(limit(servers.length, repeat(write)), () => ({
      invoke: () => (servers[sent++] === 'hung' ? new Promise(() => {}) : Promise.resolve(1)),
      servedBy: () => servers[sent - 1],
    }))
    await ended
    return events.map(({ type, node, servedBy }) => [type, node, servedBy])
  }

  test('each completion records the node that the client names, and keeps the assigned node', async () => {
    expect(await record(['n2', 'hung', undefined])).toEqual([
      ['invoke', 'n1', undefined],
      ['ok', 'n1', 'n2'],
      ['invoke', 'n1', undefined],
      ['info', 'n1', 'hung'],
      ['invoke', 'n1', undefined],
      ['ok', 'n1', undefined],
    ])
  })
})

test('a moving session keeps its token at the next node, and ends when a read times out', async () => {
  const clock = new Scheduler()
  const events: HistoryEvent[] = []
  const log: string[] = []
  const interpreter = new Interpreter<Call>({
    threads: 1,
    clock,
    safe: new Set(['read']),
    timeoutMs: 100,
    nodeOf: () => 'n1',
    record: (event) => events[events.push({ ...event, index: events.length, time: 0 }) - 1]!,
    open: async (_, session, node) => ({
      invoke: async () => {
        log.push(`${node} gets ${session.get('token')}`)
        session.set('token', node)
        return node === 'n3' ? new Promise(() => {}) : null
      },
      close: async () => void log.push(`${node} closes`),
    }),
  })
  interpreter.route = () => ['n1', 'n2', 'n3', 'n1'][events.length / 2]!
  await clock.run(interpreter.run(limit(4, repeat<Call>(read)), new AbortController().signal))
  expect(log.join(', ')).toBe(
    'n1 gets undefined, n1 closes, n2 gets n1, n2 closes, n3 gets n2, n3 closes, n1 gets undefined',
  )
  const completions = events
    .filter(({ type }) => type !== 'invoke')
    .map(({ process, type, node }) => `${process} ${type} ${node}`)
  expect(completions).toEqual(['0 ok n1', '0 ok n2', '0 fail n3', '1 ok n1'])
})
