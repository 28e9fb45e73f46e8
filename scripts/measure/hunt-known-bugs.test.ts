/** Which runs of a hunt count as a known bug. */
import { expect, test } from 'vitest'
import { pathInPackage } from '../../harness/base/version.ts'
import { readKnownBugs } from '../../results/known-bug.ts'
import { showsBug } from './hunt-known-bugs.mjs'

const bugs = readKnownBugs(pathInPackage('corpus/known-bugs'))

/** Whether the bug's recorded run counts, with these changes. */
const counts = (name: string, changes: { summary?: string; faults?: readonly string[] } = {}) => {
  const bug = bugs.get(name)!
  const { summary = bug.recorded!.affected.summary, faults = ['kill', 'pause'] } = changes
  const run = { ...bug.parameters, faults, anomalies: [{ type: bug.anomaly, summary }] }
  return showsBug(run, bug)
}

test('the recorded run of each bug has its signature', () => {
  const signed = [...bugs].flatMap(([name, { signature }]) => (signature ? name : []))
  expect(signed.length).toBeGreaterThan(0)
  expect(signed.filter((name) => !counts(name))).toEqual([])
})

test('the same anomaly from another cause does not count', () => {
  const order = 'no order of these 3 operations explains them all: process 8 wrote 2'
  const staleRead = `${order}; process 6 did compare-and-set 2 to 3 between 1 and 2 s; process 7 read 2`
  expect(counts('nats-two-compare-and-sets', { summary: staleRead })).toBe(false)
  expect(counts('etcd-stale-read', { faults: ['partition'] })).toBe(false)
})
