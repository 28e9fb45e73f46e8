import { expect, test } from 'vitest'
import { loadPlugIns } from '../../base/catalog.ts'
import { random } from '../../base/random.ts'
import type { Topology } from '../../plugin/topology.ts'
import { checkPlan } from './check.ts'
import { hasPossiblePlan } from './generate.ts'
import { applyShortForm, formatFault, parseFaults } from './short-form.ts'

const faults = await loadPlugIns('faults')
const member = (name: string, service = name) => ({ name, service, role: service, serves: true })
const topology: Topology = {
  members: [member('api'), member('mail-worker-1', 'mail-worker'), member('mail-worker-2', 'mail-worker')],
  helpers: [member('db')],
  hasPrimaries: false,
}
const plan = (text: string) =>
  applyShortForm(parseFaults([text], faults)[0]!, faults, topology).plan(topology, random(1), 0)
const both = (from: string, to: string) => [
  { from, to },
  { from: to, to: from },
]

test.each<[string, object]>([
  ['slow:api-db:250ms', { links: both('api', 'db'), ms: 250, jitterMs: 0, distribution: 'uniform' }],
  ['slow:api-db', { ms: 100 }],
  ['slow:db-to-mail-worker:1.5s:jitterMs=20ms', { links: [{ from: 'db', to: 'mail-worker' }], ms: 1500, jitterMs: 20 }],
  ['slow:mail-worker', { links: { of: 'mail-worker' } }],
  ['slow:db', { links: ['api', 'mail-worker-1', 'mail-worker-2'].flatMap((to) => both('db', to)) }],
  ['slow:30ms', { ms: 30, jitterMs: 0 }],
  ['loss:api-clients:5%', { links: both('api', 'clients'), percent: 5 }],
  ['bandwidth:api:256', { kbitS: 256 }],
  ['partition:mail-worker-1-db', { shape: 'link', from: 'mail-worker-1', to: 'db', way: 'both' }],
  ['partition:db-to-api', { shape: 'link', from: 'db', to: 'api', way: 'one' }],
  ['partition:shape=random-halves', { shape: 'random-halves' }],
  ['partition:api', { shape: 'isolate', targets: 'api' }],
  ['partition:db', { shape: 'halves', left: ['db'], right: ['api', 'mail-worker-1', 'mail-worker-2'] }],
  ['partition:clients-api', { shape: 'clients', targets: ['api'] }],
  ['kill:mail-worker', { targets: 'mail-worker' }],
  ['restart:all:by=kill', { targets: 'all', by: 'kill', order: 'rolling' }],
  ['clock-jump:one:-30s', { targets: 'one', ms: -30_000 }],
])('%s gives the plan %j', (text, expected) => {
  expect(plan(text)).toMatchObject(expected)
})

test.each([
  ['slow:api-bd', /^fault slow:api-bd: unknown node or service "bd"/],
  ['kill:api-db', /found a link, expected a node or a service/],
  ['kill:db', /"db" takes no faults/],
  ['kill:api:5s', /found "5s", expected no setting/],
  ['slow:api:fast', /found "fast", expected NAME=VALUE with ms or jitterMs/],
  ['slow:api:1ms', /plan\.ms: /],
  ['slow:api:delay=5', /delay/],
  ['slwo:api', /unknown fault "slwo"/],
])('%s is refused', (text, message) => {
  expect(() => plan(text)).toThrow(message)
})

test('every fault that has targets or links needs no more than its place', () => {
  for (const [name, fault] of faults) {
    if (!hasPossiblePlan(fault, topology)) continue
    const drawn = Object(fault.plan(topology, random(1), 0))
    if ('targets' in drawn || 'links' in drawn)
      expect(JSON.stringify(plan(`${name}:mail-worker-1`)), name).toContain('mail-worker-1')
  }
})

test('a written plan gets the same defaults', () => {
  const written = { fault: 'slow', plan: { links: both('api', 'db') } }
  expect(checkPlan('plan', written, { faults, topology })).toEqual(plan('slow:api-db'))
})

test.each([
  ['syscall:crash:api', ['syscall:crash:api']],
  ['version', ['version:downgrade', 'version:upgrade']],
  ['clock-skew:api', ['clock-jump:api']],
  ['request:kill', ['request:kill']],
])('%s names the faults %j', (text, expected) => {
  const choices = parseFaults([text], faults)
  expect(choices.map(formatFault)).toEqual(expected)
  for (const { name } of choices) expect(faults.has(name), name).toBe(true)
})

test('a misspelled kind is not taken for a node, and a plan must name its kind', () => {
  expect(() => parseFaults(['membership:remove'], faults)).toThrow('unknown kind "remove"')
  expect(() => checkPlan('p', { fault: 'version', plan: {} }, { faults, topology })).toThrow(
    'p.fault: expected version:KIND with one of downgrade, upgrade',
  )
  expect(() => parseFaults(['damage:bitflp'], faults)).toThrow(
    'fault damage:bitflp: unknown kind "bitflp"; did you mean "bitflip"?',
  )
})
