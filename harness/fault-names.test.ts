/** Code outside `nemesis/` reads the effects of a fault, and not its name. An unused exception is an error too. */
import { expect, test } from 'vitest'
import { loadPlugIns } from './base/catalog.ts'
import { product, withoutComments } from './testing/sources.ts'

/** Each reason, with the files that may name faults for it. */
const exceptions: Readonly<Record<string, readonly string[]>> = {
  'stored files have names': ['results/contracts/former-faults.ts', 'checkers/shared/implied-effects.ts'],
  'the checkers of a stored run depend only on the names in its run.json': ['harness/judge/plan-workload.ts'],
  'the engine creates these faults': ['harness/run/schedule/built-in.ts'],
  'users write these names, or get them as defaults': [
    'harness/base/suggestion.ts',
    'harness/library/cluster/fault-plans.ts',
    'harness/targets/antithesis/containers.ts',
    'harness/targets/test-file.ts',
  ],
  'a strategy of the search lists the faults that it tries': [
    'harness/search/guard/check.ts',
    'harness/search/hunt/conditions.ts',
    'harness/search/hunt/deck.ts',
    'harness/search/hunt/patterns.ts',
    'harness/search/hunt/schedules.ts',
    'harness/search/policy/replicas.ts',
  ],
  "these are the names of Jepsen's faults": ['results/report/jepsen-faults.ts'],
}

const names = [...(await loadPlugIns('faults')).keys()]
const either = (words: readonly string[]): string => `(?:${words.join('|')})`
const anyName = either([...names, ...names.map((name) => name.split(':')[0]!), 'clock'])

/** Words such as `stop` and `memory` have other meanings, so they count only where the code speaks of a fault. */
const inContext = new RegExp(`(?:\\b[fF]aults?|FAULTS|mayPlace)\\b(?:\\.\\w+)?[\\s:=!([]+'${anyName}[-:]?'`)
/** `disk-full` is also the code of a reason. */
const anywhere = new RegExp(`'${either(names.filter((name) => /[-:]/.test(name) && name !== 'disk-full'))}'`)
/** Backends have operations with these names. */
const outsideBackends = /'(kill|pause|preempt|slow|wipe)'/

const namesFault = (code: string, path = ''): boolean =>
  inContext.test(code) || anywhere.test(code) || (!path.startsWith('harness/backends/') && outsideBackends.test(code))

test.each([
  ["fault === 'partition'", true],
  ["faults.has('loss')", true],
  ["one.fault.startsWith('clock-')", true],
  ["const USUAL_FAULTS = ['stop']", true],
  ["['request:delay'].includes(name)", true],
  ["name === 'pause'", true],
  ["needs.includes('partition')", false],
  ["status: 'stop'", false],
])('whether %s names a fault: %s', (code, expected) => {
  expect(namesFault(code)).toBe(expected)
})

test('the engine, the checkers and the reports name no fault', () => {
  const naming = product
    .filter(({ path }) => /^(harness|checkers|results)\//.test(path) && !path.endsWith('.test-helper.ts'))
    .filter(({ path, text }) => namesFault(withoutComments(text), path))
    .map(({ path }) => path)
  expect(naming.toSorted()).toEqual(Object.values(exceptions).flat().toSorted())
})
