/** An effect that comes after the settling time of 5 s: whole runs on virtual time, whose calls end after 4 s. */
import { expect, test } from 'vitest'
import type { World } from '../../../workloads/testing/mutants/store.ts'
import { eventually, exactlyOnce, type TestDefinition } from './index.ts'
import { failIfCalled, run } from './testing/application.ts'

/** The first call takes effect at each of these times, s. */
const runLate = async (timesS: readonly number[], fields: Partial<TestDefinition> = {}) => {
  const ids: number[] = []
  let endS = 0
  const create = ({ now }: World) => ({
    act: (id: number) => ids.push(id),
    query: () => {
      endS = now() / 1000
      return [...timesS.filter((at) => at <= endS).map(() => ids[0]), ...ids.slice(1)]
    },
  })
  return { ...(await run(exactlyOnce('put', failIfCalled), create, ['put'], fields)), endS }
}

test('a run without a missing effect ends after the settling time', async () => {
  const { outcome, excuses, endS } = await runLate([0])
  expect([outcome, excuses, Math.floor(endS)]).toEqual(['valid', undefined, 9])
})

test('a late effect passes, with the time of its recovery', async () => {
  expect(await runLate([95])).toMatchObject({
    outcome: 'valid',
    excuses: [{ name: 'late-recovery', count: 1, detail: expect.stringMatching(/^recovers after 9[1-3] s$/) }],
  })
})

test('an effect that never comes is a violation that names the limit', async () => {
  expect(await runLate([])).toMatchObject({
    anomalies: [{ type: 'lost' }],
    notes: [expect.stringMatching(/settle=5s, and the reads were wrong 6\d\d s after/)],
  })
})

test('an effect that comes late, and again minutes later, is a violation', async () => {
  expect((await runLate([60, 400])).anomalies).toMatchObject([{ type: 'duplicated' }])
})

test.each([
  ['20s', 23, 'valid'],
  ['20s', 24.2, 'violation'],
  ['2s', 7, 'violation'],
])('with a deadline of %s, an effect at %s s is %s', async (deadline, atS, outcome) => {
  expect(await runLate([atS], { deadline } as Partial<TestDefinition>)).toMatchObject({ outcome })
})

test('an answer that still changes at the deadline is a violation, and otherwise unknown', async () => {
  const judge = async (fields = {}) => {
    const create = ({ now }: World) => ({ act: () => 1, query: now })
    return (
      await run(
        eventually(failIfCalled, (ms) => ms === 0),
        create,
        ['put'],
        fields,
      )
    ).outcome
  }
  expect([await judge({ deadline: '20s' }), await judge()]).toEqual(['violation', 'unknown'])
})
