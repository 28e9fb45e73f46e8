/** Whatever a schedule file holds, schism accepts it or refuses it with a usage error that names the file. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { edgeCaseEdits, inheritedNames, withEdits } from '../../../checkers/testing/odd-values.ts'
import { assertWithCoverage, propertyRuns } from '../../../checkers/testing/runs.ts'
import { createTestFolder } from '../../../results/testing/folders.ts'
import { loadPlugIns } from '../../base/catalog.ts'
import { UsageError } from '../../base/errors.ts'
import { random } from '../../base/random.ts'
import { testTopology } from '../../testing/faults.ts'
import { readSchedule } from './read.ts'

const faults = await loadPlugIns('faults')
const topology = testTopology(5)
const folder = createTestFolder()
const file = join(folder, 'plan.json')

/** The usage error without the file's name; undefined if the schedule is accepted. */
const findRefusal = (text: string): string | undefined => {
  writeFileSync(file, text)
  try {
    readSchedule(file, 'etcd', { faults, topology, timeLimitS: 60 })
    return undefined
  } catch (error) {
    if (!(error instanceof UsageError) || !error.message.startsWith(`${file}: `)) throw error
    return error.message.slice(file.length + 2)
  }
}

const withPlan = (plan: string): string => `{"episodes":[{"at":1,"for":1,"fault":"kill","plan":${plan}}]}`

test('a randomly corrupted schedule is either accepted or refused with an error that names the file', async () => {
  const plain = [...faults].filter(([, { needs }]) => !needs.some((need) => /version|member/i.test(need)))
  let refused = 0
  await assertWithCoverage(
    fc.property(fc.constantFrom(...plain), fc.nat(9), edgeCaseEdits(), ([name, fault], nth, edits) => {
      const episode = { for: 1, fault: name, plan: fault.plan(topology, random(nth), nth) }
      const episodes = [
        { ...episode, name: 'first', at: 1, until: { on: 'log', pattern: 'a', node: 'n1' } },
        { ...episode, when: { on: 'healed', episode: 'first', plus: 1 } },
      ]
      if (findRefusal(JSON.stringify(withEdits({ episodes }, edits))) !== undefined) refused++
    }),
    { numRuns: propertyRuns(60) },
    () => expect(refused).toBeGreaterThan(0),
  )
})

test.each(inheritedNames)('the target %s is unknown', (name) => {
  expect(findRefusal(withPlan(`{"targets":"${name}"}`))).toContain(`episodes.0.plan: unknown node or role "${name}"`)
})

test('a deeply nested plan is refused', () => {
  expect(findRefusal(withPlan('['.repeat(50_000) + ']'.repeat(50_000)))).toMatch(/^nested more than 256 deep/)
})

test('a call is refused if its value has a field toString', () => {
  const withValue = (value: unknown): string =>
    JSON.stringify({ episodes: [], calls: [{ at: 0, thread: 0, f: 'write', value }] })
  expect(findRefusal(withValue([{ toString: 1 }]))).toMatch(/^calls\.0\.value: found a field/)
  expect(findRefusal(withValue('"toString":'))).toBeUndefined()
})
