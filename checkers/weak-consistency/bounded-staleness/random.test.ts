import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { unlimited } from '../../core/checker.ts'
import { type EventInput, History } from '../../core/history/history.ts'
import { restrictToOperations } from '../../testing/histories.ts'
import { assertWithCoverage, propertyRuns } from '../../testing/runs.ts'
import { bruteForceKAtomic } from '../../testing/staleness-oracle.ts'
import { boundedStaleness } from './index.ts'

const runs = propertyRuns(600)

/** Histories of one register with unique values, in which reads may return old values. */
const histories = fc
  .array(
    fc.record({
      thread: fc.nat(3),
      write: fc.boolean(),
      back: fc.nat(4),
      fate: fc.nat(19),
      wait: fc.nat(3),
    }),
    { minLength: 4, maxLength: 20 },
  )
  .map((steps) => {
    const events: EventInput[] = []
    const open = new Map<number, { f: string; value: number | null }>()
    const processes = [0, 1, 2, 3]
    const begun: (number | null)[] = [null]
    let time = 0
    let invoked = 0
    for (const { thread, write, back: versionsBack, fate: outcomeRoll, wait } of steps) {
      const process = processes[thread]!
      const pending = open.get(thread)
      time += wait
      if (pending === undefined) {
        if (invoked++ >= 8) continue
        const call = write ? { f: 'write', value: begun.length } : { f: 'read', value: null }
        if (write) begun.push(begun.length)
        events.push({ process, type: 'invoke', time, ...call })
        open.set(thread, call)
        continue
      }
      open.delete(thread)
      const unknown = outcomeRoll === 0
      const type = unknown ? 'info' : 'ok'
      const value = pending.f === 'write' ? pending.value : begun[Math.max(0, begun.length - 1 - versionsBack)]!
      events.push({ process, type, time, f: pending.f, value })
      if (unknown) processes[thread]! += 4
    }
    return History.from(events)
  })

const numbers = (text: number | string | undefined): number[] => [...String(text).matchAll(/\d+/g)].map(Number)

test('the reported k of k-atomicity is exact for k <= 2, and is a correct range for larger k', async () => {
  const seen = new Map<string, number>()
  await assertWithCoverage(
    fc.property(histories, (history) => {
      const verdict = boundedStaleness({})(history, unlimited)
      expect(verdict.valid).toBe(true)
      const { versions } = verdict.stats!
      const [atLeast, atMost = atLeast] = numbers(versions)
      const k = [1, 2, 3, 4, 5, 6, 7, 8, 9].find((one) => bruteForceKAtomic(history, one))!
      const kind = k < 3 ? String(k) : atLeast === atMost ? 'bounds meet' : 'bounds'
      seen.set(kind, (seen.get(kind) ?? 0) + 1)
      if (k <= 2) expect(versions).toBe(k)
      else {
        expect(atLeast).toBeGreaterThanOrEqual(3)
        expect(atLeast).toBeLessThanOrEqual(k)
        expect(atMost).toBeGreaterThanOrEqual(k)
      }
    }),
    { numRuns: runs },
    () => {
      for (const kind of ['1', '2', 'bounds meet']) expect(seen.get(kind)).toBeGreaterThan(runs / 50)
    },
  )
})

test('the reported staleness is the smallest Δ that brute force accepts', async () => {
  const seen = { zero: 0, more: 0 }
  await assertWithCoverage(
    fc.property(histories, (ticks) => {
      // Use integer milliseconds so that Δ is an integer too, and give each event a distinct time.
      const history = History.from(
        [...ticks].map((event) => ({ ...event, time: event.time * 1e9 + event.index * 1e6 })),
      )
      const { staleByAtMostMs } = boundedStaleness({})(history, unlimited).stats!
      const delta = Math.round(Number(staleByAtMostMs) * 1e6)
      seen[delta === 0 ? 'zero' : 'more']++
      expect(bruteForceKAtomic(history, 1, delta)).toBe(true)
      if (delta > 0) expect(bruteForceKAtomic(history, 1, delta - 1)).toBe(false)
    }),
    { numRuns: runs / 2 },
    () => expect(Math.min(seen.zero, seen.more)).toBeGreaterThan(runs / 20),
  )
})

for (const versions of [1, 2, 3])
  test(`with a bound of ${versions} versions, verdicts match brute force and each proof is minimal`, async () => {
    let proofs = 0
    await assertWithCoverage(
      fc.property(histories, (history) => {
        const verdict = boundedStaleness({ versions })(history, unlimited)
        if (verdict.valid !== 'unknown') expect(verdict.valid).toBe(bruteForceKAtomic(history, versions))
        else expect(versions).toBeGreaterThan(2)
        if (verdict.valid !== false) return
        proofs++
        const { ops } = verdict.anomalies[0]
        expect(bruteForceKAtomic(restrictToOperations(history, ops), versions)).toBe(false)
        for (const gone of ops) {
          const rest = restrictToOperations(
            history,
            ops.filter((op) => op !== gone),
          )
          const written = [...rest.operations()].flatMap(({ invoke }) => (invoke.f === 'write' ? [invoke.value] : []))
          const complete = [...rest.operations()].every(
            ({ invoke, completion }) =>
              invoke.f === 'write' || completion?.value === null || written.includes(completion?.value),
          )
          if (complete) expect(bruteForceKAtomic(rest, versions)).toBe(true)
        }
      }),
      { numRuns: runs / 2 },
      () => expect(proofs).toBeGreaterThan(runs / 300),
    )
  })
