import { readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { DefiniteError } from '../../base/errors.ts'
import { builtInCheckers, builtInModels } from '../../judge/built-in.ts'
import { commandIn } from '../../testing/command.ts'
import '../matchers/vitest.ts'
import { createTestFolder } from '../../../results/testing/folders.ts'
import {
  assertLinearizable,
  assertValid,
  type ConsistencyError,
  check,
  defineModel,
  type HistoryEvent,
  type ModelName,
  recorder,
} from './index.ts'

const store = createTestFolder()

/** Builds a history of calls that do not overlap. Each call is given as [name, argument, result]. */
const inSequence = (...calls: (readonly [string, unknown?, unknown?])[]): HistoryEvent[] =>
  calls.flatMap(([f, value, result]): HistoryEvent[] => [
    { type: 'invoke', process: 0, f, value },
    { type: 'ok', process: 0, f, value: result },
  ])

const outcomeOf = async (...args: Parameters<typeof check>) => (await check(...args)).outcome

/** This model mutates its state in place. */
const stack = defineModel({
  init: [] as unknown[],
  step: (items, { f, value }) => {
    if (f === 'pop') return { state: items, result: items.pop() }
    items.push(value)
    return { state: items }
  },
})

const cell = defineModel({
  init: undefined as unknown,
  step: (state, { f, value }) => (f === 'write' ? { state: value } : { state, result: state }),
})

describe('a user-defined model', () => {
  interface Call {
    readonly f: 'push' | 'pop'
    readonly value: number | undefined
    readonly from: number
    readonly to: number
    readonly isKnown: boolean
  }

  /** A brute-force oracle that tries every order. */
  const isLinearizable = (calls: readonly Call[], items: readonly unknown[] = []): boolean =>
    calls.every(({ isKnown }) => !isKnown) ||
    calls.some((call) => {
      const rest = calls.filter((other) => other !== call)
      if (rest.some((other) => other.isKnown && other.to < call.from)) return false
      if (call.f === 'push') return isLinearizable(rest, [...items, call.value])
      if (call.isKnown && call.value !== items.at(-1)) return false
      return isLinearizable(rest, items.slice(0, -1))
    })

  const call = fc.record({
    f: fc.constantFrom('push' as const, 'pop' as const),
    value: fc.constantFrom(1, 2, undefined),
    start: fc.nat(5),
    length: fc.nat(3),
    isKnown: fc.constantFrom(true, true, true, false),
  })

  test('agrees with a brute-force search, even if it mutates its state', async () => {
    const property = fc.property(fc.array(call, { maxLength: 6 }), async (drawn) => {
      const calls = drawn.map((one, at) => {
        const from = one.start * 20 + at
        return { ...one, from, to: from + one.length * 20 + 10 }
      })
      const events = calls.flatMap(({ f, value, from, to, isKnown }, process): HistoryEvent[] => [
        { type: 'invoke', process, f, time: from, value: f === 'push' ? value : undefined },
        {
          type: isKnown ? 'ok' : 'info',
          process,
          f,
          time: to,
          value: f === 'pop' ? value : undefined,
        },
      ])
      const history = events.toSorted((a, b) => a.time! - b.time!)
      const isAnswered = ({ f }: Call) => calls.some((one) => one.f === f && one.isKnown)
      const passed = calls.length > 0 && calls.every(isAnswered) ? 'valid' : 'unknown'
      expect(await outcomeOf(history, { model: stack })).toBe(isLinearizable(calls) ? passed : 'violation')
    })
    await fc.assert(property, { numRuns: 300 })
    expect(stack.init).toEqual([])
  })

  test('may use undefined as a state, and distinguishes it from null', async () => {
    expect(await outcomeOf(inSequence(['read']), { model: cell })).toBe('valid')
    expect(await outcomeOf(inSequence(['read', undefined, null]), { model: cell })).toBe('violation')
  })

  test('distinguishes states that differ only in the order of a Set', async () => {
    const oldest = defineModel({
      init: new Set<unknown>(),
      step: (set, { f, value }) => (f === 'add' ? { state: set.add(value) } : { state: set, result: [...set][0] }),
    })
    const adds = (['invoke', 'ok'] as const).flatMap((type) =>
      [1, 2].map((n) => ({ type, process: n, f: 'add', value: type === 'ok' ? undefined : n })),
    )
    for (const first of [1, 2]) await assertLinearizable([...adds, ...inSequence(['oldest', undefined, first])], oldest)
  })

  test('checks each key separately if it has a partition function', async () => {
    const history = inSequence(['write', 1], ['read']).map((event, at) => ({
      ...event,
      key: at >> 1,
    }))
    expect(await outcomeOf(history, { model: cell })).toBe('violation')
    await assertLinearizable(history, { ...cell, partition: ({ key }) => key })
  })

  test('reports the incorrect call first, even if 200 correct calls precede it', async () => {
    const right = Array.from({ length: 200 }, (_, n) => ['add', 1, n + 1] as const)
    const model = defineModel({ init: 0, step: (n) => ({ state: n + 1, result: n + 1 }) })
    const { anomalies, message } = await check(inSequence(...right, ['add', 1, 200]), { model })
    expect(anomalies[0]!.summary).toMatch(/called add\(1\) and got 200 .* in the state 200, the model expects 201/)
    expect(message.split('\n').length).toBeLessThan(15)
  })

  class Hidden {
    #count = 0
    add = (): number => ++this.#count
  }

  test.each([
    [{ init: 0 }, 'model: expected { init, step }'],
    [{ ...cell, readonly: [] }, 'unknown member readonly; did you mean "readOnly"?'],
    [
      { init: [], step: () => [1] },
      'step of write(1) in the state []: it returned [1], expected { state, result } or false',
    ],
    [{ init: 0, step: () => undefined }, 'it returned undefined, expected { state, result } or false'],
    [{ init: 0, step: async () => ({ state: 0 }) }, 'a step must not be async'],
    [{ init: 0, step: () => JSON.parse('{') }, 'model: step of write(1) in the state 0: '],
    [{ ...cell, readOnly: ['write'] }, 'readOnly lists write, but write(1) changed the state'],
    [{ ...cell, partition: () => undefined }, 'partition of write(1): it returned undefined'],
    [{ ...cell, init: new Hidden() }, 'or give the model a stateKey'],
    [{ ...stack, init: [], stateKey: String }, 'it changed a state in place that cannot be copied'],
  ])('causes an error instead of a verdict if the model itself is broken (case %#)', async (model, message) => {
    await expect(check(inSequence(['write', 1]), { model: model as never })).rejects.toThrow(message)
  })
})

describe.each([
  ['the built-in register', 'register' as const],
  ["a user's model", cell],
])('%s as the model', (_, model) => {
  test.each([
    [new Date(1), new Date(1), new Date(2)],
    [new Map([[1, 1]]), new Map([[1, 1]]), new Map([[2, 2]])],
    [new Set([1, 2]), new Set([2, 1]), new Set([2])],
    [1n, 1n, 1],
    [Number.NaN, Number.NaN, null],
    [Buffer.of(1), Uint8Array.of(1), Uint8Array.of(2)],
    [
      { a: 1, b: [2n] },
      { b: [2n], a: 1 },
      { a: 1, b: [3n] },
    ],
  ])('compares %o by its content', async (written, same, other) => {
    const outcomeAfter = (read: unknown) =>
      outcomeOf(inSequence(['write', written], ['read', undefined, read]), { model })
    expect([await outcomeAfter(same), await outcomeAfter(other)]).toEqual(['valid', 'violation'])
  })
})

describe('the recorder', () => {
  const fail = (error: Error) => () => Promise.reject(error)

  test('copies each value at the time it is recorded', async () => {
    const history = recorder()
    const list = [1]
    await history.record({ f: 'write', value: list }, () => {})
    list.push(2)
    await history.record({ f: 'read' }, () => list)
    expect(await outcomeOf(history, { model: 'register' })).toBe('violation')
  })

  test.each([
    [undefined, new Error('timeout'), 'valid'],
    [undefined, new DefiniteError('refused'), 'violation'],
    ['failed' as const, new Error('refused'), 'violation'],
  ])(
    'with the option errors set to %s, reading a write that threw %s makes the history %s',
    async (errors, error, outcome) => {
      const history = recorder(errors && { errors })
      const client = history.client()
      await client.record({ f: 'write', value: 1 }, () => {})
      await expect(client.record({ f: 'write', value: 2 }, fail(error))).rejects.toBe(error)
      await client.record({ f: 'read' }, () => 2)
      expect(await outcomeOf(history, { model: 'register' })).toBe(outcome)
    },
  )

  test('the outcome is unknown if a method always throws, or if the history is empty', async () => {
    const history = recorder()
    await expect(assertLinearizable(history, cell, { store })).rejects.toThrow('no client operations')
    await history.record({ f: 'read' }, () => {})
    await history.record({ f: 'write', value: 1 }, fail(new TypeError('db is undefined'))).catch(() => {})
    await expect(assertLinearizable(history, cell, { store })).rejects.toThrow(
      /^UNKNOWN.*\nno call of write succeeded; the first error was: db is undefined/,
    )
  })

  test('a value that cannot be compared fails the check, even if the test ignored the error', async () => {
    const history = recorder()
    await history.record({ f: 'read' }, () => new WeakMap()).catch(() => {})
    await expect(check(history, { model: cell })).rejects.toThrow('the result of read: the content of a WeakMap')
  })

  test("a session-based consistency level rejects calls without a client, and checks each client's order", async () => {
    const run = async (isAnonymous: boolean, isOneClient: boolean) => {
      const history = recorder()
      const writer = isAnonymous ? history : history.client()
      await writer.record({ f: 'write', value: 1 }, () => {})
      await (isOneClient ? writer : history.client()).record({ f: 'read' }, () => null)
      return outcomeOf(history, { model: 'register', consistency: 'sequential' })
    }
    await expect(run(true, true)).rejects.toThrow('record it through history.client()')
    expect([await run(false, true), await run(false, false)]).toEqual(['violation', 'valid'])
  })
})

describe('the built-in checkers', () => {
  test('can all be selected by name, and never report an empty history as valid', async () => {
    for (const model of Object.keys({ ...builtInCheckers, ...builtInModels }) as ModelName[])
      expect(await outcomeOf([], { model }), model).toBe('unknown')
  })

  test.each([[5n], [[1, 2]], [{ a: 1 }]])('a register accepts the initial value %o', (initial) =>
    assertValid(inSequence(['read', undefined, initial]), { model: 'register', initial }),
  )

  test('an acquire that returns false does not count as holding the mutex', async () => {
    const history = (second: boolean) => inSequence(['acquire', undefined, true], ['acquire', undefined, second])
    expect(await outcomeOf(history(false), { model: 'mutex' })).toBe('valid')
    expect(await outcomeOf(history(true), { model: 'mutex' })).toBe('violation')
  })

  test('check the requested isolation level', async () => {
    const skew = (['invoke', 'ok'] as const).flatMap((type) =>
      [0, 1].map((process) => ({
        type,
        process,
        f: 'txn',
        value: [
          ['r', process, null],
          ['w', 1 - process, 1],
        ],
      })),
    )
    await assertValid(skew, { model: 'rw-register', consistency: 'snapshot-isolation' })
    const { message } = await check(skew, { model: 'rw-register', consistency: 'serializable' })
    expect(message).toContain('G2-item')
  })

  test.each([
    [{ model: 'regster' }, 'unknown model "regster"; did you mean "register"?'],
    [{ model: 'set', consistancy: 'causal' }, 'unknown option consistancy; did you mean "consistency"?'],
    [{ model: 'set', versionOrder: ['wfr-keys'] }, 'versionOrder: set does not infer a version order'],
    [{ model: 'set' }, 'read has a Set, but set expects a list'],
  ])('reject the options %j', async (options, message) => {
    await expect(check(inSequence(['read', undefined, new Set()]), options as never)).rejects.toThrow(message)
  })
})

test('a failed assertion saves a report, and a history that schism check judges with the same model', async () => {
  const history = inSequence(['write', 1], ['read', undefined, 2])
  const error = (await assertLinearizable(history, cell, { store }).catch((one) => one)) as ConsistencyError
  const report = error.result.report!
  expect(error.message).toContain(`report: ${report}`)
  expect(readFileSync(report, 'utf8')).toContain('the model expects 1 from read()')

  const model = join(store, 'cell.ts')
  const step = "(state: unknown, { f, value }: any) => f === 'write' ? { state: value } : { state, result: state }"
  writeFileSync(
    model,
    `import { defineModel } from 'schism/check'\nexport default defineModel({ init: 0, step: ${step} })`,
  )
  const good = join(store, 'good.edn')
  const edn = ['invoke :f :write :value 1', 'ok :f :write :value 1', 'invoke :f :read', 'ok :f :read :value 1']
  writeFileSync(good, edn.map((event) => `{:process 0 :type :${event}}\n`).join(''))
  const checked = await commandIn({ cwd: store })(
    'check',
    good,
    join(dirname(report), 'history.jsonl'),
    '--model',
    model,
  )
  expect(checked.stdout).toMatch(/^VALID[\s\S]*VIOLATION[\s\S]*expects 1/)
  expect(checked.exitCode).toBe(1)
})

test('the matchers pass on the expected outcome, and never on unknown', async () => {
  const [good, bad] = [1, 2].map((read) => inSequence(['write', 1], ['read', undefined, read]))
  await expect(good).toBeLinearizable(cell)
  await expect(bad).not.toBeConsistent({ model: 'register' })
  await expect(expect(bad).toBeLinearizable(cell, { store })).rejects.toThrow('report: ')
  await expect(expect(good).not.toBeLinearizable(cell)).rejects.toThrow('the history is valid')
  await expect(expect([]).not.toBeLinearizable(cell)).rejects.toThrow('UNKNOWN')
})

test('a recorder with a call that has not ended is unknown, unless the other calls are a violation', async () => {
  const history = recorder()
  await history.record({ f: 'write', value: 1 }, () => {})
  await history.record({ f: 'read' }, () => 1)
  void history.record({ f: 'read' }, () => new Promise(() => {}))
  expect(await check(history, { model: 'register' })).toMatchObject({
    outcome: 'unknown',
    message: expect.stringContaining('1 of the calls (read) had not ended'),
  })
  await history.record({ f: 'read' }, () => 2)
  expect((await check(history, { model: 'register' })).outcome).toBe('violation')
})
