import { expect, test } from 'vitest'
import { loadPlugIns } from '../../base/catalog.ts'
import { builtIn, faultNames, readRequestPlan, withRequestPlan } from './built-in.ts'

const faults = await loadPlugIns('faults')

const samples = {
  kill: builtIn.kill(['n1']),
  pause: builtIn.pause('leader'),
  isolate: builtIn.isolate('one', 'mute'),
  cut: builtIn.cut('api', 'db'),
  loss: builtIn.loss('all', 60),
  slowLinks: builtIn.slowLinks({ links: { of: 'all', with: 'all' }, ms: 5, jitterMs: 2, distribution: 'uniform' }),
  slowDisks: builtIn.slowDisks('one', 262_144),
  powerFailure: builtIn.powerFailure(),
  wipeAll: builtIn.wipeAll(),
}

test.each(Object.keys(builtIn))('the plan that the engine creates for %s fits the schema of its fault', (name) => {
  const { fault, plan } = samples[name as keyof typeof builtIn]
  expect(faults.get(fault)!.schema.parse(plan)).toMatchObject(plan as object)
})

test('each name that the engine knows is that of a fault', () => {
  expect(Object.values(faultNames).filter((name) => !faults.has(name))).toEqual([])
})

test('the engine reads and changes the fields that the faults at requests have', () => {
  const episode = { at: 0, for: 1, fault: 'request:lose', plan: { from: 'api', to: 'db', request: 'GET /a', times: 2 } }
  const { plan } = withRequestPlan(withRequestPlan(episode, { request: 'GET' }), { times: 20 })
  const read = readRequestPlan(faults.get(episode.fault)!.schema.parse(plan))
  expect(read).toEqual({ from: 'api', to: 'db', request: 'GET', times: 20 })
  expect([null, undefined, { targets: 'all' }].map(readRequestPlan)).toEqual([{}, {}, {}])
})
