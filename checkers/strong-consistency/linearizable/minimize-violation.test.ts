/** Long proofs: those of models in which a result depends on all earlier updates. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { unlimited } from '../../core/checker.ts'
import { type EventInput, History } from '../../core/history/history.ts'
import counter from '../../models/counter.ts'
import type { SearchLimits } from '../../shared/limits.ts'
import { okEvents, restrictToOperations } from '../../testing/histories.ts'
import { requireAnomalies } from '../../testing/verdicts.ts'
import { linearizable } from './index.ts'

const check = linearizable(counter)
const { explains: _, ...withoutHints } = counter

const countTo = (sum: number): EventInput[] =>
  Array.from({ length: sum }, (_, before) => [
    ...okEvents(0, 'add', 1),
    ...okEvents(0, 'read', null, before + 1),
  ]).flat()

test.each([
  ['a counter', counter],
  ['a model without hints', withoutHints],
])('the proof of a wrong read of %s has the updates and that read, and takes linear work', (_, model) => {
  const steps: number[] = []
  const limits: SearchLimits = { ...unlimited, spend: (more) => void steps.push(more) }
  const history = History.from([...countTo(1000), ...okEvents(1, 'read', null, 7), ...okEvents(0, 'add', 1)])
  const [{ ops }] = requireAnomalies(linearizable(model)(history, limits))
  expect(ops).toEqual([...Array.from({ length: 1000 }, (_, nth) => 4 * nth), 4000])
  expect(steps.reduce((sum, more) => sum + more)).toBeLessThan(5000)
})

test('a long proof keeps the earlier read that contradicts the wrong one', () => {
  const history = History.from([
    ...countTo(100),
    { process: 1, type: 'invoke', f: 'add', value: 1 },
    ...okEvents(0, 'read', null, 101),
    ...okEvents(0, 'read', null, 100),
    { process: 1, type: 'ok', f: 'add', value: 1 },
  ])
  expect(requireAnomalies(check(history, unlimited))[0].ops.slice(100)).toEqual([400, 401, 403])
})

test('a long proof is a violation, also if the calls that outlast its wrong read need not have happened', async () => {
  const moves = fc.array(fc.record({ process: fc.nat(2), isRead: fc.boolean(), more: fc.nat(3) }), { minLength: 8 })
  await fc.assert(
    fc.property(moves, (all) => {
      const open = new Map<number, EventInput>()
      const ending = all.map(({ process, isRead, more }): EventInput => {
        const call = open.get(process)
        if (open.delete(process)) return { ...call!, type: 'ok', value: call!.f === 'read' ? 70 + more : 1 }
        return open.getOrInsert(process, {
          process,
          type: 'invoke',
          f: isRead ? 'read' : 'add',
          value: isRead ? null : 1,
        })
      })
      const events = [...countTo(70), ...ending]
      const verdict = check(History.from(events), unlimited)
      if (verdict.valid !== false) return
      const { ops } = verdict.anomalies[0]
      const firstLeftOut = events.findIndex(({ f, type }, at) => f === 'add' && type === 'invoke' && !ops.includes(at))
      const before = History.from(firstLeftOut < 0 ? events : events.slice(0, firstLeftOut))
      expect(check(restrictToOperations(before, ops), unlimited).valid).toBe(false)
    }),
  )
})
