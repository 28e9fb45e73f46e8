/** Which processor a restore offers to a supervisor. */
import { expect, test } from 'vitest'
import { IdleProcessors } from './idle-processor.ts'

test.each([
  ['the one that was idle for longest', '0-2', [0, 60, 90], 1000, 2],
  ['none that this process may not use', '0,1', [0, 60, 90], 1000, 1],
  ['none if the load was even', '0-2', [20, 40, 30], 1000, -1],
  ['none after too short a time', '0-2', [0, 10, 10], 100, -1],
])('it offers %s', (_, allowed, idleTicks, laterMs, expected) => {
  let nowMs = 0
  const formatStat = () => idleTicks.map((ticks, nth) => `cpu${nth} 7 0 7 ${500 + (nowMs && ticks)} 3 0`).join('\n')
  const read = (path: string) => (path === '/proc/stat' ? formatStat() : `Cpus_allowed_list:\t${allowed}\n`)
  const processors = new IdleProcessors(read, () => nowMs)
  expect(processors.find()).toBe(-1)
  nowMs = laterMs
  expect(processors.find()).toBe(expected)
})
