import { expect, test } from 'vitest'
import type { SupportCheck } from '../../backends/cluster.ts'
import { type Catalog, loadCatalog } from '../../base/catalog.ts'
import { createProgramSystem } from '../../targets/program-system.ts'
import type { ResolvedSystem } from '../../targets/resolve.ts'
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
  expect(describeSkippedFaults(support, catalog, undefined)).toEqual([
    'leaving out disk-full; not possible here',
  ])
})

test('a hunt refuses a named fault that the engine cannot inject', () => {
  expect(describeSkippedFaults(support, catalog, ['partition'])).toEqual([])
  expect(() => describeSkippedFaults(support, catalog, ['partition', 'disk-full'])).toThrow(
    'fault disk-full is not possible here',
  )
})

test('a hunt in containers leaves out the faults at a system call, and refuses them by name', async () => {
  const all = await loadCatalog()
  const found = { system: all.systems.get('etcd'), catalog: all } as ResolvedSystem
  const context = { progress: () => {}, signal: new AbortController().signal }
  expect(await findAbilities(found, { cluster: 'vm' }, context)).not.toContain('breakpoint')
  await expect(
    findAbilities(found, { cluster: 'vm', faults: ['hold-thread'] }, context),
  ).rejects.toThrow('fault hold-thread needs --cluster lockstep')
})

test('a hunt of a program breaks processes, disks and clocks only if the user names such faults', async () => {
  const given = { program: process.execPath, workload: 'echo' }
  const found = createProgramSystem(given, await loadCatalog()) as unknown as ResolvedSystem
  const context = { progress: () => {}, signal: new AbortController().signal }
  const usual = await findAbilities(found, { cluster: 'lockstep' }, context)
  const named = await findAbilities(found, { cluster: 'lockstep', faults: ['kill'] }, context)
  for (const ability of ['processes', 'volume', 'disk-rate', 'clock', 'breakpoint']) {
    expect(usual).not.toContain(ability)
    expect(named).toContain(ability)
  }
})
