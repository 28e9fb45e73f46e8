import { afterEach, expect, test, vi } from 'vitest'
import { loadCatalog } from '../base/catalog.ts'
import type { Workload } from '../plugin/workload.ts'
import { hideOptions } from './secret-options.ts'

const builtIn = await loadCatalog()
const options = { password: { type: 'text', default: '', summary: '' } } as const
const own = { ...builtIn.workloads.get('set')!, origin: './mine.ts', options } as Workload
const catalog = { ...builtIn, workloads: new Map([...builtIn.workloads, ['mine', own]]) }

afterEach(() => vi.unstubAllEnvs())

test.each(['mine', undefined])("the password of a user's workload is hidden if the workload is %s", (workload) => {
  vi.stubEnv('MY_PASSWORD', 'Canary-4711')
  const run = { system: 'raft', workload, options: { password: 'Canary-4711' } }
  expect(hideOptions(run, catalog).options).toEqual({ password: '{env:MY_PASSWORD}' })
})
