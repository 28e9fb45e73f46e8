import { expect, test } from 'vitest'
import type { RecordedRun } from '../../../harness/index.ts'
import crash from './crash.ts'
import hold from './hold.ts'

test.each([
  ['lock lock write write', [1, 2, 3], [3]],
  ['lock-part lock-part unlock lock-part', [1, 4], []],
  ['name name', [1, 2], [1, 2]],
])('a step with the calls "%s" is held before %j, and killed before %j', (actions, held, killed) => {
  const events = actions.split(' ').map((action) => ({ type: 'file-change', node: 'web', action, file: 'f', at: 1 }))
  const run = { events, calls: [], fromS: 0, untilS: 2 } as unknown as RecordedRun
  expect([hold, crash].map((fault) => fault.listPoints!(run).map(({ plan }) => plan.nth))).toEqual([held, killed])
})
