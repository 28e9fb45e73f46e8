/** Runs each invariant through a whole run on virtual time, against a correct application and against broken ones. */
import assert from 'node:assert'
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { unlimited } from '../../../checkers/core/checker.ts'
import { type EventInput, History } from '../../../checkers/core/history/history.ts'
import { listAnomalyTypes } from '../../../checkers/testing/verdicts.ts'
import type { World } from '../../../workloads/testing/mutants/store.ts'
import { Refused } from '../../base/errors.ts'
import { agree, always, conserved, eventually, exactlyOnce, idempotent, linearizable } from './index.ts'
import { type Application, failIfCalled, judge, NAME, REPLICAS, run } from './testing/application.ts'

type Mistake = 'loses' | 'repeats' | 'repeats late' | 'applies refused' | 'repeats unknown'

/** A queue that refuses some calls, and leaves others unanswered: those take effect late, or never. */
const createQueue =
  (mistake?: Mistake, delayMs = 100) =>
  ({ sleep }: World): Application => {
    const effects: unknown[] = ['older data']
    const apply = (id: number, ms = delayMs) => void sleep(ms).then(() => effects.push(String(id)))
    return {
      act: async (id) => {
        const kind = id % 10
        if (kind === 1 && mistake === 'applies refused') apply(id)
        if (kind === 1) throw new Refused('no')
        if (kind !== 2 && !(id === 15 && mistake === 'loses')) apply(id)
        if ((id === 15 && mistake === 'repeats') || (id === 13 && mistake === 'repeats unknown')) apply(id)
        if (id === 15 && mistake === 'repeats late') apply(id, 8000)
        if (kind <= 3 && kind >= 2) await sleep(600)
      },
      query: () => [...effects],
    }
  }

describe('exactlyOnce', () => {
  const once = exactlyOnce('put', failIfCalled)

  test('accepts unknown calls with and without an effect, older data, and numbers as text', async () => {
    const verdict = await run(once, createQueue())
    expect(verdict.outcome).toBe('valid')
    expect(verdict.rules!.find(({ name }) => name === NAME)!.tested).toBeGreaterThan(100)
  })

  test.each<[Mistake, string]>([
    ['loses', 'lost'],
    ['repeats', 'duplicated'],
    ['repeats unknown', 'duplicated'],
    ['repeats late', 'duplicated'],
    ['applies refused', 'unexpected'],
  ])('catches a queue that %s', async (mistake, type) => {
    const verdict = await run(once, createQueue(mistake))
    expect(verdict.anomalies.map((one) => one.type)).toEqual([type])
    expect(verdict.rules!.find(({ status }) => status === 'broken')!.headline).toBe(`broke the invariant "${NAME}"`)
  })

  test('asks less often while the answer stays the same, and still asks at the end of the settling time', async () => {
    const askedAtMs: number[] = []
    await run(once, (world) => {
      const { act, query } = createQueue(undefined, 0)(world)
      const noteQuery = () => {
        askedAtMs.push(world.now())
        return query!()
      }
      return { act, query: noteQuery }
    })
    expect(askedAtMs.length).toBeLessThan(7 * REPLICAS)
    expect(askedAtMs.at(-1)! - askedAtMs[0]!).toBeCloseTo(5000, -3)
  })

  const createBacklog =
    (gapMs: number) =>
    ({ sleep }: World): Application => {
      const effects: number[] = []
      let last = Promise.resolve()
      return {
        act: (id) => {
          last = last.then(() => sleep(gapMs)).then(() => void effects.push(id))
        },
        query: () => [...effects],
      }
    }

  test('waits longer than the settling time for a queue that still makes progress', async () => {
    expect(await judge(once, createBacklog(100))).toBe('valid')
  })

  test('is unknown if the queue is still not done after ten settling times and the extra wait', async () => {
    expect(await judge(once, createBacklog(4500))).toMatch(/^unknown: .*had not settled/)
  })

  test('is unknown if the query returns another kind of key, or no list', async () => {
    const returning = (answer: unknown) => () => ({ act: () => {}, query: () => answer })
    expect(await judge(once, returning(['order-1']))).toMatch(/^unknown: .*keys such as order-1, but the calls/)
    expect(await judge(once, returning({}))).toMatch(/^unknown: .*expected a list of keys/)
  })

  const call = fc.record({ key: fc.nat(3), type: fc.constantFrom('ok', 'fail', 'info' as const) })

  test('agrees with counting the effects of each key', async () => {
    const check = once.createChecker({
      name: NAME,
      actions: ['put'],
      writers: ['put'],
      settleMs: 0,
    })
    const property = fc.property(fc.array(call), fc.array(fc.nat(3), { maxLength: 5 }), (calls, drawn) => {
      const effects = drawn.filter((key) => calls.some((one) => one.key === key))
      const events: EventInput[] = [...calls, { type: 'ok', key: -1 } as const].flatMap(({ key, type }, process) => [
        { process, type: 'invoke', f: key < 0 ? NAME : 'put', value: key },
        { process, type, f: key < 0 ? NAME : 'put', value: key < 0 ? effects : key },
      ])
      const expected = [0, 1, 2, 3].flatMap((key) => {
        const outcomes = calls.filter((one) => one.key === key).map(({ type }) => type)
        const count = effects.filter((one) => one === key).length
        return [
          ...(count === 0 && outcomes.includes('ok') ? ['lost'] : []),
          ...(count > 0 && outcomes.every((type) => type === 'fail') ? ['unexpected'] : []),
          ...(count > 1 ? ['duplicated'] : []),
        ]
      })
      expect(new Set(listAnomalyTypes(check(History.from(events), unlimited)))).toEqual(new Set(expected))
    })
    await fc.assert(property, { numRuns: 1000 })
  })
})

describe('conserved', () => {
  const createBank =
    (isAtomic: boolean) =>
    ({ sleep }: World): Application => {
      const balances = { a: 10, b: 10 }
      return {
        act: async () => {
          balances.a--
          if (!isAtomic) await sleep(30)
          balances.b++
        },
        query: () => ({ a: balances.a, b: String(balances.b) }),
      }
    }

  test('accepts atomic transfers, and catches a total that is wrong only for a moment', async () => {
    expect(await judge(conserved(failIfCalled, 20), createBank(true))).toBe('valid')
    expect(await judge(conserved(failIfCalled, 20), createBank(false))).toBe('violation: wrong-total')
  })

  test('catches a total that was wrong from the start', async () => {
    expect(await judge(conserved(failIfCalled, 21), createBank(true))).toBe('violation: wrong-total')
  })

  test('proves a wrong total by the writes since the last right answer', async () => {
    let total = 20
    const act = (id: number): void => {
      if (id >= 50) total = 21
    }
    const { anomalies } = await run(conserved(failIfCalled, 20), () => ({
      act,
      query: () => total,
    }))
    expect(anomalies[0]!.summary).toContain('the total was 21 instead of 20')
    expect(anomalies[0]!.ops.length).toBeGreaterThanOrEqual(3)
  })

  test('is unknown for an answer without amounts', async () => {
    const create = () => ({ act: () => {}, query: () => [{ balance: 20 }] })
    expect(await judge(conserved(failIfCalled, 20), create)).toMatch(/^unknown: .*expected a number/)
  })
})

describe('idempotent', () => {
  const createOrders =
    (forgetsUnanswered: boolean, remembers = true) =>
    ({ sleep }: World): Application => {
      const orders = new Map<number, number>()
      let next = 0
      return {
        act: async (key) => {
          const isNew = !orders.has(key)
          if (isNew || !remembers) orders.set(key, ++next)
          if (isNew && key % 5 === 0 && forgetsUnanswered) await sleep(600)
          return { id: orders.get(key) }
        },
      }
    }

  test('accepts equal results, also after an unknown outcome, and catches a second order', async () => {
    expect(await judge(idempotent('put'), createOrders(true))).toBe('valid')
    expect(await judge(idempotent('put'), createOrders(false, false))).toBe('violation: not-idempotent')
  })

  test('is not tested by an action that returns nothing', async () => {
    expect(await judge(idempotent('put'), () => ({ act: () => {} }))).toMatch(/^unknown: .*was not tested/)
  })

  test('makes clients repeat the calls that got no answer', async () => {
    const seen = new Map<number, number>()
    await run(idempotent('put'), ({ sleep }) => ({
      act: async (key) => {
        seen.set(key, (seen.get(key) ?? 0) + 1)
        if (key < 50 && key % 5 === 0 && seen.get(key) === 1) await sleep(600)
        return key
      },
    }))
    const unanswered = [...seen].filter(([key]) => key < 50 && key % 5 === 0)
    expect(unanswered.length).toBeGreaterThan(3)
    expect(unanswered.filter(([, times]) => times < 2)).toEqual([])
  })
})

describe('always', () => {
  /** The count may be read while calls are under way, and after calls that timed out. */
  const createCounter =
    (step: number) =>
    ({ sleep }: World): Application => {
      let count = 0
      let calls = 0
      return {
        act: async (id) => {
          await sleep(20)
          count += ++calls === 30 ? step : 1
          await sleep(id % 7 === 0 ? 600 : 20)
        },
        query: async () => {
          await sleep(30)
          const seen = count
          await sleep(30)
          return seen
        },
      }
    }
  const bounded = always<number, unknown, unknown>(failIfCalled, (count, { calls }) => {
    const acknowledged = calls.filter(({ outcome }) => outcome === 'ok').length
    return acknowledged <= count && count <= calls.length
  })

  test('shows calls that overlap the query as unknown, so that bounds hold', async () => {
    expect(await judge(bounded, createCounter(1))).toBe('valid')
    expect(await judge(bounded, createCounter(50))).toBe('violation: invariant')
    expect(await judge(bounded, createCounter(-50))).toBe('violation: invariant')
  })

  test('checks each result of an action against its input', async () => {
    const echoes = always('put', (result, { input }) => assert.equal(result, input))
    expect(await judge(echoes, () => ({ act: (id) => id }))).toBe('valid')
    expect(await judge(echoes, () => ({ act: (id) => id % 100 }))).toBe('violation: invariant')
  })

  test('takes an error that the check throws for its verdict', async () => {
    const small = always('put', (id) => {
      if (Number(id) > 100) throw new RangeError('too large')
    })
    expect(await judge(small, () => ({ act: (id) => id % 100 }))).toBe('valid')
    expect(await judge(small, () => ({ act: (id) => id }))).toBe('violation: invariant')
  })

  test.each([
    ['returns a number', () => 1, /returned 1, expected true or false/],
    ['is async', async () => false, /returned a promise/],
    ['lacks a return', () => {}, /returned nothing, and threw for no wrong answer/],
    ['throws', (value: unknown) => Object(value).a.b, /its check threw for 1/],
  ])('is unknown if the check %s', async (_, check, reason) => {
    const result = await judge(always(failIfCalled, check), () => ({
      act: () => {},
      query: () => 1,
    }))
    expect(result).toMatch(/^unknown/)
    expect(result).toMatch(reason)
  })

  test('is unknown if the query never succeeds, and quotes its error', async () => {
    const create = () => ({ act: () => {}, query: () => assert.fail('GET /acounts: 500') })
    expect(await judge(always(failIfCalled), create)).toMatch(/^unknown: .*never succeeded.*acounts: 500/)
  })
})

describe('eventually and agree', () => {
  test('accept an answer that becomes right, and catch one that stays wrong', async () => {
    const rightFrom = (ms: number) => (world: World) => ({
      act: () => {},
      query: () => world.now() > ms,
    })
    expect(await judge(eventually(failIfCalled), rightFrom(8000))).toBe('valid')
    expect(await judge(eventually(failIfCalled), rightFrom(Infinity))).toBe('violation: invariant')
  })

  test('are unknown for an answer that flaps, or that is null as for 404', async () => {
    for (const first of [0, 1]) {
      let asked = first
      expect(
        await judge(eventually(failIfCalled), () => ({
          act: () => {},
          query: () => asked++ % 2 === 0,
        })),
      ).toMatch(/^unknown: .*had not settled/)
    }
    expect(await judge(eventually(failIfCalled), () => ({ act: () => {}, query: () => null }))).toMatch(
      /^unknown: .*returned null/,
    )
  })

  test('agree names the first difference, and is not tested by two empty sources', async () => {
    const returning = (answer: unknown) => () => ({ act: () => {}, query: () => answer })
    const both = agree(failIfCalled, failIfCalled)
    expect(
      await judge(
        both,
        returning([
          { a: 1, b: 2 },
          { b: 2, a: 1 },
        ]),
      ),
    ).toBe('valid')
    const { anomalies } = await run(both, returning([{ a: [1, 2] }, { a: [1] }]))
    expect(anomalies[0]!.summary).toContain('the first source has 2 and the second nothing at [a][1]')
    expect(await judge(both, returning([[], []]))).toMatch(/^unknown: .*was not tested/)
  })
})

describe('linearizable', () => {
  const createRegister =
    (lagMs: number) =>
    ({ sleep }: World): Application => {
      let value: number | null = null
      return {
        act: async (id, f) => {
          await sleep(20)
          if (f === 'get') return value
          if (id % 10 === 0) throw new Refused('no')
          if (id % 10 === 1) await sleep(700)
          void sleep(lagMs).then(() => {
            value = id
          })
          await sleep(1)
          return { saved: true }
        },
      }
    }
  const register = linearizable(['put', 'get'], {
    init: null as unknown,
    step: (state, { f, value }) => (f === 'put' ? { state: value } : { state, result: state }),
  })

  test('accepts writes that take effect after their timeout, and catches stale reads', async () => {
    expect(await judge(register, createRegister(0), ['put', 'get'])).toBe('valid')
    expect(await judge(register, createRegister(100), ['put', 'get'])).toMatch(/^violation/)
  })

  test('is unknown if the model expects no result at all', async () => {
    const silent = linearizable(['put', 'get'], { init: 0, step: (state) => ({ state }) })
    expect(await judge(silent, createRegister(100), ['put', 'get'])).toMatch(/expects a result from no call/)
  })
})

test('a query that returns nothing proves nothing, whatever its check accepts', async () => {
  const lenient = always(failIfCalled, (count) => !(Number(count) > 5))
  const verdict = await run(lenient, () => ({ act: () => {}, query: () => null }))
  expect(verdict.outcome).toBe('unknown')
  expect(verdict.reasons[0]!.message).toContain('only null or undefined')
})
