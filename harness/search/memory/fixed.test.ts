import { readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { createTestFolder } from '../../../results/testing/folders.ts'
import { type CheckOptions, checkFinding } from '../guard/check.ts'
import { executeExactPlan } from '../guard/known.ts'
import type { PlannedFinding } from '../guard/plan.ts'
import { createChooser } from '../hunt/strategies.ts'
import { Search } from '../loop/search.ts'
import { type Code, findAt, hunt, openWorker, target } from '../testing/worker.ts'
import { FindingMemory } from './fixed.ts'

const requests = ['CHARGE', 'FEE', 'UPDATE']

/** In this worker, the requests are the build. */
const check = async (code: Partial<Code>, more: Partial<CheckOptions>, finding = findAt('CHARGE')) => {
  const options = { ...openWorker({ requests, ...code }), ...more }
  return checkFinding(finding, await executeExactPlan(finding, options), options)
}

const remember = (store: string, known: readonly PlannedFinding[] = []) => ({
  memory: new FindingMemory(store, known, expect.unreachable),
})

test.each([
  ['fixed', findAt('CHARGE')],
  ['gone', findAt('CHARGE', { times: 12 })],
])('the state "%s" of an unchanged build needs only the exact plan', async (state, finding) => {
  const store = createTestFolder()
  const first = await check({}, remember(store), finding)
  expect([first.state, first.runs > 10]).toEqual([state, true])
  // A new command plans the finding again, with another ID.
  const later = { ...finding, run: { ...finding.run, id: 'another' } }
  const second = await check({}, remember(store), later)
  expect(second).toMatchObject({ state, runs: 1, says: first.says })
  expect(second.result.verdict).toEqual(first.result.verdict)
})

test('another build, another finding, other known findings and a damaged file each need a search', async () => {
  const store = createTestFolder()
  await check({}, remember(store))
  const moved = { requests: [...requests, 'LOG'], repeats: { 'request:kill UPDATE': 'CHARGE' } }
  expect((await check(moved, remember(store))).state).toBe('moved')
  expect((await check({}, remember(store), findAt('FEE'))).runs).toBeGreaterThan(1)
  expect((await check({}, remember(store, [findAt('FEE')]))).runs).toBeGreaterThan(1)
  for (const name of readdirSync(join(store, 'hunts'))) writeFileSync(join(store, 'hunts', name), '{"build":')
  expect((await check({}, remember(store), findAt('FEE'))).runs).toBeGreaterThan(1)
})

test.each<[string, Partial<Code>, Partial<CheckOptions>]>([
  ['has run out of time', {}, { budgetMs: 0 }],
  ['has met a violation', { repeats: { 'request:kill UPDATE': 'CHARGE' } }, {}],
  ['has had no verdict', { doubt: ({ faults }) => faults.length > 0 && 'vacuous' }, {}],
])('a search that %s is not remembered', async (_, code, more) => {
  const store = createTestFolder()
  const { state } = await check(code, { ...remember(store), ...more })
  expect(['unknown', 'moved']).toContain(state)
  expect(readdirSync(store)).toEqual([])
})

test('a search leaves out what a hunt of the same build has covered, except its own fault', async () => {
  const finding = findAt('CHARGE')
  const { workload, nodes, options } = finding.run
  const chooser = createChooser({ ...hunt, workload, nodes, options }, { nextSeed: 1 }, target.catalog, { level: 1 })
  await new Search({ ...openWorker({ requests }), backend: hunt.backend, budgetMs: Infinity, maxRuns: 999 }).run(
    chooser,
  )
  const hunted = [{ build: requests.join(), cases: chooser.listSurvived!() }]
  const [alone, after] = [await check({}, {}), await check({}, { hunted })]
  expect(after).toMatchObject({ state: 'fixed', says: expect.stringMatching(/and \d+ more in a hunt of this build/) })
  expect(after.runs).toBeLessThan(alone.runs)
  expect((await check({ repeats: { 'request:lose-answer FEE': 'FEE' } }, { hunted })).state).toBe('moved')
  const changed = { requests: [...requests, 'LOG'] }
  expect((await check(changed, { hunted })).runs).toBe((await check(changed, {})).runs)
})
