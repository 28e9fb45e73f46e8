import { expect, test } from 'vitest'
import type { SupportCheck } from '../../backends/cluster.ts'
import { backends } from '../../backends/index.ts'
import type { Catalog } from '../../base/catalog.ts'
import { loadSystem } from '../../targets/resolve.ts'
import { describeSkippedFaults, findAbilities } from './abilities.ts'

const support: readonly SupportCheck[] = [
  { name: 'partition', state: 'ok', says: 'rules' },
  { name: 'volume', state: 'limited', says: 'not possible here' },
]
const catalog = {
  faults: new Map([
    ['partition', { needs: ['partition'] }],
    ['disk-full', { needs: ['volume'] }],
  ]),
} as unknown as Catalog

test('a hunt reports the faults that it skips because the engine cannot inject them', () => {
  expect(describeSkippedFaults(support, catalog, undefined)).toEqual(['leaving out disk-full; not possible here'])
})

test('a hunt refuses a named fault that the engine cannot inject', () => {
  expect(describeSkippedFaults(support, catalog, ['partition'])).toEqual([])
  expect(() => describeSkippedFaults(support, catalog, ['partition', 'disk-full'])).toThrow(
    'fault disk-full is not possible here',
  )
})

test('a hunt in containers leaves out the faults at a system call', async () => {
  const found = await loadSystem({ system: 'etcd' })
  const context = { progress: () => {}, signal: new AbortController().signal }
  const ofWorkers = ['partition', 'breakpoint']
  expect(await findAbilities(found, backends.docker, undefined, context, ofWorkers)).toEqual(['partition'])
})

test('a hunt of a program breaks processes, disks and clocks only if the user names such faults', async () => {
  const given = { program: process.execPath, workload: 'echo' }
  const found = await loadSystem({ system: '', userSystem: given })
  const context = { progress: () => {}, signal: new AbortController().signal }
  const usual = await findAbilities(found, backends['virtual-time'], undefined, context)
  const named = await findAbilities(found, backends['virtual-time'], ['kill'], context)
  for (const ability of ['processes', 'volume', 'disk-rate', 'clock', 'breakpoint']) {
    expect(usual).not.toContain(ability)
    expect(named).toContain(ability)
  }
})
