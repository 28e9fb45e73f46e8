/** Which settling time a stored run or a finding gets. */
import { expect, test } from 'vitest'
import type { Catalog } from '../base/catalog.ts'
import { parseOptions, readDeclaredOptions } from '../base/options.ts'
import { defineTest } from '../library/test/index.ts'
import { overridesSettle, selectReplayedOptions } from './request.ts'

const workload = defineTest({ compose: 'compose.yaml', settle: '90s', actions: { put: () => null } })
const catalog = { workloads: new Map([['actions', { ...workload }]]) } as unknown as Catalog

test('a replay takes the time of the test file, unless the recorded run had its own', () => {
  const recorded = { workload: 'actions', options: { settle: '30s' } }
  expect(selectReplayedOptions(recorded, catalog)).toEqual({})
  expect(selectReplayedOptions({ ...recorded, hasOwnSettle: true }, catalog)).toEqual({ settle: '30s' })
  expect(selectReplayedOptions({ ...recorded, workload: 'set' }, catalog)).toEqual({ settle: '30s' })
  expect(['90s', '30s'].map((settle) => overridesSettle(workload, { settle }))).toEqual([false, true])
})

test.each([
  [{ 'settle-ms': '2000' }, 2000],
  [{ 'grace-ms': '5000' }, 5000],
  [{ 'settle-ms': '2000', 'grace-ms': '1000' }, 2000],
  [{ 'settle-ms': '2000', settle: '7s' }, 7000],
])('the former names in %j give %i ms', (texts, settle) => {
  expect(parseOptions(workload.options, texts)).toEqual({ settle })
  expect(readDeclaredOptions(workload, texts)).toEqual({ settle })
})

test("a user's own option keeps a former name", () => {
  const own = { type: 'integer', summary: '', min: 0, max: 9, default: 0 } as const
  const options = { ...workload.options, 'grace-ms': own }
  expect(parseOptions(options, { 'grace-ms': '5' })).toEqual({ settle: 90_000, 'grace-ms': 5 })
})
