/** Every promise with every model, checker and workload: it works, or it is refused with a reason and a safe hint. */
import { describe, expect, test } from 'vitest'
import { combineValidity, unlimited } from '../../checkers/core/checker.ts'
import { type EventInput, History } from '../../checkers/core/history/history.ts'
import { type ConsistencyModel, consistencyModels, implies } from '../../checkers/shared/promises.ts'
import { loadCatalog } from '../base/catalog.ts'
import { collectDefaults } from '../base/define.ts'
import { UsageError } from '../base/errors.ts'
import { random } from '../base/random.ts'
import type { System } from '../plugin/system.ts'
import { requireWorkload } from '../run/choose-workload.ts'
import { builtInCheckers, builtInModels } from './built-in.ts'
import { chooseCheckers } from './choose.ts'
import type { CheckerChoice } from './input.ts'
import { findLevel } from './promise.ts'

const catalog = await loadCatalog()
const promises = consistencyModels.map((one): ConsistencyModel => (one === 'bounded-staleness' ? `${one}:1s` : one))

/** A refusal must give its reason, and name a strongest implied promise that works, if there is one. */
const testEachPromise = async (attempt: (promise: ConsistencyModel) => Promise<unknown>, reason: RegExp) => {
  const refusals = new Map<ConsistencyModel, string>()
  for (const promise of promises)
    await attempt(promise).catch((error: unknown) => {
      if (!(error instanceof UsageError)) throw error
      refusals.set(promise, error.message)
    })
  for (const [promise, message] of refusals) {
    expect(message).toMatch(reason)
    const weaker = promises.filter(
      (other) => other !== 'best-effort' && !refusals.has(other) && implies(promise, other),
    )
    const nearest = weaker.filter((one) => weaker.every((other) => implies(one, other) || !implies(other, one)))
    const hint = /: --promise (\S+)$/.exec(message)?.[1]
    expect(nearest.length > 0 ? nearest : [undefined], message).toContain(hint)
  }
}

test.each([...new Set(Object.keys({ ...builtInModels, ...builtInCheckers }))])('check --model %s', (model) =>
  testEachPromise(
    async (promise) => expect(await chooseCheckers({ model, consistency: [promise] })).not.toEqual({}),
    /do not show that guarantee|an isolation level, which|no isolation level|is a checker; leave it out/,
  ),
)

describe.each(['workloads', 'programWorkloads'] as const)('among the %s', (kind) => {
  test.each([...catalog[kind]])('test --workload %s', (name, workload) => {
    const { client } = workload
    const claims = () => ({ [client]: { model: 'linearizable', says: '' } })
    const system = { options: {}, clients: { [client]: () => {} }, claims } as unknown as System
    return testEachPromise(async (claimed) => {
      requireWorkload(
        { system: 'any', workload: name },
        system,
        { ...catalog, workloads: catalog[kind] },
        { promise: claimed },
      )
      const options = collectDefaults(workload.options)
      const { checkers } = workload.plan({
        random: random(1),
        threads: 10,
        options,
        claimed,
        level: findLevel(workload, claimed)!,
      })
      expect(Object.values(checkers).map((check) => typeof check)).toEqual(Object.keys(checkers).map(() => 'function'))
    }, /do not show that guarantee|cannot move its sessions/)
  })
})

/** Steps such as `0 write 1` or `1 read null`, 10 ms apart; `wait` takes 20 s. Each process has its own node. */
const parseSteps = (steps: string): History => {
  let time = 0
  const events = steps.split('; ').flatMap((step): EventInput[] => {
    time += step === 'wait' ? 20e9 : 10e6
    const [process, f, text] = step.split(' ')
    if (f === undefined) return []
    const common = { process: Number(process), node: `n${process}`, f }
    const value: unknown = JSON.parse(text!)
    return [
      { ...common, type: 'invoke', time, value: ['read', 'dequeue'].includes(f) ? null : value },
      { ...common, type: 'ok', time: time + 1e6, value },
    ]
  })
  return History.from(events)
}

const STALE = '0 write 1; 0 write 2; 0 read 2; 1 read 1'
const LOST = '0 write 1; 0 write 2; wait; 0 read 2; 1 read 1'
const OVERTAKEN = '0 write 1; 1 write 2; wait; 0 read 1; 1 read 1'
const DUPLICATE = '0 enqueue 1; 1 dequeue 1; 1 dequeue 1; 1 dequeue null'

test.each<[string, string, string, boolean | 'unknown', Partial<CheckerChoice>?]>([
  ['register', 'eventual', `${STALE}; 1 read 2`, true],
  ['register', 'eventual', STALE, 'unknown'],
  ['register', 'eventual', STALE, false, { options: { settle: '0s' } }],
  ['register', 'eventual', LOST, false],
  ['register', 'eventual', '0 write 1; 0 read 7; 1 read 1', false],
  ['register', 'eventual', '1 read 0; 0 write 1; 0 read 1; 1 read 1', true, { initial: { value: 0 } }],
  ['register', 'eventual', OVERTAKEN, true],
  ['register', 'linearizable-writes', OVERTAKEN, false],
  ['register', 'sequential', OVERTAKEN, true],
  ['register', 'ordered-sequential', OVERTAKEN, false],
  ['register', 'ordered-sequential', `${STALE}; 1 read 2`, true],
  ['register', 'strict-serializable', STALE, false],
  ['register', 'read-after-write', STALE, false],
  ['register', 'read-after-write', '1 read 0; 0 write 1; 1 read 1', true, { initial: { value: 0 } }],
  ['register', 'read-after-write', '1 read null; 0 write 1; 1 read 1', false, { initial: { value: 0 } }],
  ['register', 'bounded-staleness:1s', STALE, true],
  ['register', 'bounded-staleness:1s', LOST, false],
  ['register', 'bounded-staleness:2-versions', LOST, true],
  ['register', 'bounded-staleness:1-version', STALE, false],
  ['set', 'read-your-writes', '0 add 1; 0 read [1]; 1 read [1]; 1 read []', true],
  ['set', 'monotonic-reads', '0 add 1; 0 read [1]; 1 read [1]; 1 read []', false],
  ['set', 'read-your-writes', '0 add 1; 0 read []; 0 read [1]', false],
  ['set', 'monotonic-reads', '0 add 1; 0 read []; 0 read [1]', true],
  ['set', 'eventual', '0 add 1; 0 read [1]; 1 read []', 'unknown'],
  ['set', 'eventual', '0 add 1; wait; 0 read [1]; 1 read []', false],
  ['set', 'eventual', '0 add 1; 0 remove 1; 0 read []; 1 read []', true],
  ['counter', 'eventual', '0 add 1; 1 read 0; 0 read 1; 1 read 1', true],
  ['counter', 'eventual', '0 add 1; wait; 0 read 1; 1 read 0', false],
  ['queue', 'at-least-once', DUPLICATE, true],
  ['queue', 'exactly-once', DUPLICATE, false],
])('check --model %s --promise %s on "%s" is %s', async (model, promise, steps, valid, more = {}) => {
  const checkers = Object.values(await chooseCheckers({ model, consistency: [promise], ...more }))
  expect(combineValidity(checkers.map((check) => check(parseSteps(steps), unlimited).valid))).toBe(valid)
})

test('bounded staleness without its bound is refused', async () => {
  const choice = { model: 'register', consistency: ['bounded-staleness'] }
  await expect(chooseCheckers(choice)).rejects.toThrow('expected a bound, as in bounded-staleness:500ms')
})
