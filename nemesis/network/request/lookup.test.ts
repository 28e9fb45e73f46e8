import { expect, test } from 'vitest'
import type { RecordedRun } from '../../../harness/index.ts'
import { delayLookup, failLookup } from './lookup.ts'

const members = ['web-1', 'web-2'].map((name) => ({ name, role: 'server', service: 'web' }))
const events = [
  [-1, 'web-1', 'cache'],
  [0.5, 'job', 'db'],
  [2.5, 'web-2', 'db'],
  [2.6, 'web-1', 'db'],
  [3, 'web-1', 'mail'],
].map(([at, from, name]) => ({ type: 'lookup', at, from, name }))
const run = { events, topology: { members }, fromS: 0, untilS: 4 } as unknown as RecordedRun

test('each service offers one place for each name that it looks up in the main phase', () => {
  expect(failLookup.listPoints!(run)).toMatchObject([
    { plan: { from: 'web', name: 'db' }, at: 2, actsAt: 2.5, for: 0.6 },
    { plan: { from: 'web', name: 'mail' }, at: 2, actsAt: 3 },
  ])
})

test('a delayed lookup outlasts the five seconds that a resolver waits', () => {
  const [first] = delayLookup.listPoints!(run)
  expect(first!.at + first!.for - first!.actsAt!).toBeGreaterThan(5)
})
