/** Which violations count as one. */
import { expect, test } from 'vitest'
import type { Cause } from '../../../checkers/core/cause.ts'
import { loadCatalog } from '../../base/catalog.ts'
import type { Violation } from '../minimize/violation.ts'
import { Causes } from './causes.ts'
import { isSameDisturbance } from './disturbance.ts'
import { contradicts } from './symptoms.ts'

const catalog = await loadCatalog()
const causes = new Causes({ catalog, executor: { run: () => expect.unreachable() }, signal: AbortSignal.abort() })

const members = ['web-1', 'web-2', 'db'].map((name) => ({ name, role: 'server', service: name.split('-')[0] }))

const create = (
  faults: string,
  anomalies: readonly object[],
  more: { calls?: object[]; lost?: string } = {},
  run = {},
) => {
  const episodes = faults.split(',').map((fault) => ({ fault, plan: {} }))
  const [action, file] = more.lost?.split(':') ?? []
  const changes = action && [{ action, file, fate: action === 'nothing' ? 'kept' : 'lost' }]
  return {
    anomaly: anomalies.at(-1),
    calls: more.calls ?? [],
    run: {
      system: 'etcd',
      backend: 'docker',
      workload: 'register',
      members,
      faults: faults.split(','),
      schedule: { episodes },
      ...run,
    },
    executed: { executed: [{ done: { losses: [{ changes }] }, evidence: {} }] },
    result: { verdict: { anomalies } },
  } as unknown as Violation
}

/** @param words the fault, the step, and the wrong fields, each with + or - */
const visit = (words: string): Violation => {
  const [fault, f, ...wrong] = words.split(' ')
  const fields = wrong.map((one) => ({ path: one.slice(1), amount: one[0] === '+' ? 'too-much' : 'too-little' }))
  const anomaly = { checker: 'atomic', type: 'wrong-effect', summary: '', ops: [0], cause: { fields } }
  return create(fault!, [anomaly], { calls: [{ index: 0, f, choices: { id: 1 } }] })
}

test.each([
  ['kill order +charges', 'kill order +charges', 'same'],
  ['kill order +charges', 'kill order -charges', 'different'],
  ['kill order +charges', 'kill order +charges +mails', 'different'],
  ['kill order +charges +mails', 'kill order +charges', 'same'],
  ['kill order +charges', 'partition order +charges', 'alike'],
  ['kill create -changes', 'kill upload -changes', 'alike'],
  ['lose-unsynced create -pages', 'lose-unsynced upload -pages -media', 'different'],
  ['lose-unsynced create -pages', 'kill create -pages', 'different'],
])('in a visit, "%s" and "%s" are %s', async (earlier, later, likeness) => {
  expect(await causes.compare(visit(earlier), visit(later))).toBe(likeness)
})

const STORE = { backend: 'programs', userSystem: { program: 'store' }, nodes: 1 }

/** @param words the calls of the proof, and the lost change. A final read shows the anomaly. */
const staleRead = (words: string, faults = 'lose-unsynced', run: object = STORE): Violation => {
  const [names, lost] = words.split(' of ')
  const calls = names!.split(' ').flatMap((f, index) => (f ? { index, f } : []))
  const anomaly = { checker: 'linearizable', type: 'stale-read', ops: [...calls.keys(), 9] }
  return create(faults, [anomaly], { calls, ...(lost && { lost }) }, run)
}

test.each([
  ['write cas', 'cas cas read', 'same'],
  ['write cas', 'cas write', 'different'],
  ['write of write:1.log', 'write of write:27.log', 'same'],
  ['write of write:1.log', 'write of create:1.log', 'different'],
  ['write of write:1.log', 'write of nothing:1.log', 'different'],
  [' of write:1', ' of write:2 (deleted)', 'same'],
  ['write write', 'write', 'different'],
  ['write', 'write write', 'same'],
  [' of write:1.log', 'write of write:1.log', 'different'],
  ['', '', 'alike'],
])('in a store, the loss after "%s" and that after "%s" are %s', async (earlier, later, likeness) => {
  expect(await causes.compare(staleRead(earlier), staleRead(later))).toBe(likeness)
})

test.each([
  ['partition,kill', 'same'],
  ['kill', 'alike'],
  ['clock-jump', 'different'],
])('for replicas, a stale read in a partition and one with %s are %s', async (faults, likeness) => {
  const [earlier, later] = ['partition', faults].map((one) => staleRead('write', one, { nodes: 3 }))
  expect(await causes.compare(earlier!, later!)).toBe(likeness)
})

test.each([
  ['lose-unsynced', 'garbage-read G1b', 'same'],
  ['lose-unsynced', 'G1b', 'different'],
  ['lose-unsynced', 'garbage-read G1b@2', 'different'],
  ['kill', 'garbage-read G1b', 'different'],
])('in a store after %s, a garbage read and the last of "%s" are %s', async (fault, types, likeness) => {
  const showing = (words: string): Violation => {
    const anomalies = words.split(' ').map((word) => {
      const [type, op = 1] = word.split('@')
      return { checker: 'list-append', type, ops: [Number(op)] }
    })
    return create(fault, anomalies, { lost: 'write:data' }, STORE)
  }
  expect(await causes.compare(showing('garbage-read'), showing(types))).toBe(likeness)
})

const REDO = { signal: 'SIGABRT', place: 'redo', message: 'stuck at 7 in /tmp/a1/log' }

test.each<[Cause, string]>([
  [{ ...REDO, node: 'web-2', message: 'stuck at 12 in /tmp/b7/log' }, 'same'],
  [{ signal: 'SIGABRT', message: 'stuck at 9 in log' }, 'same'],
  [{ ...REDO, node: 'db' }, 'different'],
  [{ ...REDO, signal: 'SIGSEGV' }, 'different'],
  [{ ...REDO, place: 'undo' }, 'different'],
  [{ ...REDO, message: 'no leader' }, 'different'],
  [{ signal: 'SIGABRT' }, 'alike'],
])('a crash in the redo log of web and one with %j are %s', async (other, likeness) => {
  const crash = ({ node = 'web-1', ...cause }: Cause) =>
    create('kill', [{ checker: 'run-processes', type: 'crash', ops: [], node, cause }])
  expect(await causes.compare(crash(REDO), crash(other))).toBe(likeness)
})

test.each([
  ['!pay +pay', '!save +pay +claim', true],
  ['!pay +pay', '!pay -save', false],
  ['!pay +pay', '!queue -pay', false],
  ['!pay -save', '!queue -pay -save', false],
  ['!queue -pay -save', '!delete -save -pay', true],
])('the disturbances "%s" and "%s" are the same: %s', (one, other, isSame) => {
  const parse = (words: string) => {
    const [hit, repeated, missing] = [...'!+-'].map((sign) =>
      words.split(' ').flatMap((word) => (word[0] === sign ? word.slice(1) : [])),
    )
    return { hit: hit!, repeated: repeated!, missing: missing! }
  }
  expect(isSameDisturbance(parse(one), parse(other), false)).toBe(isSame)
})

test('of a large run, only a request that both have repeated is evidence', () => {
  const small = { hit: ['pay'], repeated: ['pay'], missing: [] }
  const large = (repeated: string) => ({
    hit: ['pay'],
    repeated: [repeated],
    missing: ['save'],
    isCoarse: true as const,
  })
  expect(['pay', 'fee'].map((one) => isSameDisturbance(small, large(one), false))).toEqual([true, false])
  expect(isSameDisturbance(small, large('pay'), true)).toBeUndefined()
})

test('the cause in a finding rules out the opposite amount, and another action', () => {
  const charges = (amount: 'too-much' | 'too-little'): Cause => ({ fields: [{ path: 'charges', amount }] })
  expect(contradicts(charges('too-much'), charges('too-much'))).toBe(false)
  expect(contradicts(charges('too-much'), charges('too-little'))).toBe(true)
  expect(contradicts({ losses: ['write #'] }, { losses: ['rename #'] })).toBe(true)
  expect(contradicts({ actions: ['cas'] }, { actions: ['write'] })).toBe(true)
})
