import { expect, test } from 'vitest'
import { loadCatalog } from '../base/catalog.ts'
import { planWorkload } from '../judge/plan-workload.ts'
import { checkCalls } from './call-shapes.ts'
import { listWorkloadsWithClient } from './choose-workload.ts'
import { limit } from './generators/index.ts'
import { planRun } from './plan.ts'
import { simulate } from './simulate-calls.ts'

const catalog = await loadCatalog()

// The calls of `antithesis` are the commands in a user's images. Its own test plays a plan of them.
const generating = [...catalog.workloads].filter(([name, { needsPlan }]) => !needsPlan && name !== 'antithesis')

test.each(generating)('a plan may list every call that the workload %s makes', async (name, workload) => {
  const [system] = [...catalog.systems].find(([, one]) => listWorkloadsWithClient(one, catalog).includes(name))!
  const promise = Object.keys(workload.promises ?? {})[0]
  const request = { system, workload: name, seed: 1, options: {}, ...(promise && { promise }) }
  const run = planRun(request, catalog)
  const generator = limit(300, planWorkload(run, workload).generator)
  const history = await simulate({ generator, threads: run.concurrency })
  const calls = [...history.operations()].map(({ invoke }) => invoke)
  expect(calls.length).toBeGreaterThan(0)
  checkCalls('plan.json', calls, workload.client)
})

test.each([
  ['set', 'add', null, 'calls.0.value: expected number, found null'],
  ['set', 'constructor', 1, 'calls.0.f: expected read or add, found "constructor"'],
  ['register', 'cas', [1, 'x'], 'calls.0.value.1: expected number, found string'],
  ['bank', 'transfer', { from: 'a', to: 'b' }, 'calls.0.value.amount: expected number, found nothing'],
] as const)('a plan for %s is rejected if it calls %s with %j', (type, f, value, message) => {
  expect(() => checkCalls('plan.json', [{ f, value }], type)).toThrow(`plan.json: ${message}`)
})
