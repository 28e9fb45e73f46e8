/** Which violations count as one. */
import { expect, test } from 'vitest'
import { loadCatalog } from '../../base/catalog.ts'
import type { Violation } from '../minimize/violation.ts'
import { Causes, nameCrash } from './causes.ts'

const catalog = await loadCatalog()

/** @param words the fault, its target, the step and the wrong field */
const createViolation = (words: string): Violation => {
  const [fault, target, f, field] = words.split(' ')
  const summary = `with the fault, ${f} gets 200. Undisturbed, ${f} gets 200. Compared with that, ${field} is missing`
  const anomaly = { checker: 'atomic', type: 'wrong-effect', summary, ops: [0] }
  return {
    anomaly,
    calls: [{ index: 0, f, choices: { id: 1 } }],
    run: { backend: 'docker', faults: [fault], schedule: { episodes: [{ fault, plan: { targets: [target] } }] } },
    result: { verdict: { anomalies: [anomaly] } },
  } as unknown as Violation
}

test.each([
  ['lose-unsynced web create pages', 'lose-unsynced web upload media', true],
  ['lose-unsynced web create pages', 'lose-unsynced db create pages', false],
  ['kill web create changes', 'kill web upload changes', true],
  ['kill web create pages', 'kill web upload media', false],
])('"%s" explains "%s": %s', async (earlier, later, isSame) => {
  const causes = new Causes({ catalog, executor: { run: () => expect.unreachable() }, signal: AbortSignal.abort() })
  expect(await causes.explains(createViolation(earlier), createViolation(later))).toBe(isSame)
})

test.each([
  ['lose-unsynced', 'garbage-read G1b', true],
  ['lose-unsynced', 'G1b', false],
  ['lose-unsynced', 'garbage-read G1b@2', false],
  ['kill', 'garbage-read G1b', false],
])('in a store after %s, a garbage read explains the last of "%s": %s', async (fault, types, isSame) => {
  const create = (words: string): Violation => {
    const anomalies = words.split(' ').map((word) => {
      const [type, op = 1] = word.split('@')
      return { checker: 'list-append', type, summary: '', ops: [Number(op)] }
    })
    const schedule = { episodes: [{ fault }] }
    const run = { backend: 'programs', userSystem: { program: 'store' }, nodes: 1, faults: [fault], schedule }
    return { anomaly: anomalies.at(-1), calls: [], run, result: { verdict: { anomalies } } } as unknown as Violation
  }
  const causes = new Causes({ catalog, executor: { run: () => expect.unreachable() }, signal: AbortSignal.abort() })
  expect(await causes.explains(create('garbage-read'), create(types))).toBe(isSame)
})

test.each([
  ['SIGSEGV', 'SIGSEGV in replay_log (libstore.so)'],
  ['SIGABRT', 'SIGABRT in <store::Log as core::ops::Drop>::drop (store)'],
  ['exit code 139', 'exit code 139 after SIGSEGV in store+0x11af'],
])('a crash with "%s" is the same as one with "%s"', (before, now) => {
  const name = (ending: string) => nameCrash(`n0 ended with ${ending} at 1.200 s; its log says: stuck in redo at 7`)
  expect(name(now)).toBe(name(before))
  expect(name(now)).toContain('stuck in redo')
})
