import { expect, test } from 'vitest'
import { TEST_WORKLOAD } from '../../../results/contracts/application.ts'
import { loadCatalog } from '../../base/catalog.ts'
import type { Plan } from '../../plugin/workload.ts'
import { application } from './application.ts'
import { choosePolicy } from './choose.ts'
import type { Subject } from './policy.ts'

const catalog = await loadCatalog()
const steps = { ...catalog.workloads.get('register')!, isVisit: true } as const
const withVisit = { ...catalog, workloads: new Map([...catalog.workloads, [TEST_WORKLOAD, steps]]) }

const specify = (system: string, nodes: number): Subject['spec'] => ({ system, nodes, backend: 'virtual-time' })
/** The nodes of a program are peers, as those of etcd are. */
const specifyProgram = (nodes: number): Subject['spec'] => ({ ...specify('etcd', nodes), backend: 'programs' })

test.each([
  ['etcd', 1],
  ['dbos', 3],
])('%s on %i nodes has no replicas, and is searched as an application', (system, nodes) => {
  expect(choosePolicy(specify(system, nodes), catalog)).toEqual(application)
})

test.each(['etcd', 'garage'])('the replicas of %s get mostly rounds, and no sweep proves their fix', (system) => {
  const policy = choosePolicy({ system, backend: 'docker' }, catalog)
  expect(policy).toMatchObject({ leastLevel: 0, canEnd: false, whyNoSweep: expect.stringContaining('elections') })
  expect(policy.roundShare).toBeGreaterThan(policy.sweepShare + policy.configurationShare)
})

test('a pair of replicas needs the usual faults besides level 1', () => {
  expect(choosePolicy(specify('mariadb', 2), catalog)).toEqual({ ...application, needsUsualFaults: true })
})

test('the first level of a program goes before all other runs, unless the user asks for level 0', () => {
  const { shareOfLevel } = choosePolicy(specifyProgram(1), catalog)
  expect([shareOfLevel(1, undefined), shareOfLevel(1, 0), shareOfLevel(2, undefined)]).toEqual([Infinity, 100, 20])
})

test('only a program that keeps keys on one node gets crash states', () => {
  const keepsKeys = { checkpoint: () => ({}) } as unknown as Plan
  const tries = (spec: Subject['spec'], plan: Plan) => choosePolicy(spec, catalog, plan).triesCrashStates === true
  expect(tries(specifyProgram(1), keepsKeys)).toBe(true)
  expect(tries(specifyProgram(1), {} as Plan)).toBe(false)
  expect(tries(specifyProgram(3), keepsKeys)).toBe(false)
  expect(tries(specify('etcd', 1), keepsKeys)).toBe(false)
})

test('the replicas of a program have the rules of both kinds', () => {
  expect(choosePolicy(specifyProgram(3), catalog)).toMatchObject({ keepsSpeed: true, seeksFailovers: true })
})

test.each([1, 2, 3])('a visit of %i replicas needs level 1, and no fault of a full run', (nodes) => {
  const policy = choosePolicy(specify('etcd', nodes), withVisit)
  expect(policy).toMatchObject({ leastLevel: 1, needsUsualFaults: false, hasFullRuns: false, sweepShare: Infinity })
})
