/**
 * Tests which versions `upgrade` and `downgrade` choose. `versions.docker.test.ts` tests their effect on containers.
 */
import { expect, test } from 'vitest'
import { loadCatalog } from '../../../harness/base/catalog.ts'
import type { Cluster } from '../../../harness/index.ts'
import { planRun } from '../../../harness/run/plan.ts'
import version from './index.ts'

const { upgrade, downgrade } = version.kinds
const catalog = await loadCatalog()
const plan = (more: object) =>
  planRun(
    {
      system: 'etcd',
      backend: 'docker',
      nodes: 3,
      seed: 1,
      options: {},
      faults: ['version:upgrade'],
      ...more,
    },
    catalog,
  )

test('a run has no more upgrades than there are later versions', () => {
  expect(plan({ timeLimitS: 300 }).schedule.episodes).toHaveLength(2)
  expect(plan({ systemVersion: 'n1=3.5.30' }).schedule.episodes).toHaveLength(1)
  expect(() => plan({ systemVersion: '3.5.30' })).toThrow('no later version')
  expect(() => plan({ systemVersion: 'n2=3.3' })).toThrow('choose one of 3.4.23, 3.5.16, 3.5.30')
})

test('a custom image is recorded as version custom-image, and cannot be combined with upgrades', () => {
  const { systemVersion } = plan({ image: 'n2=own:1', faults: [] })
  expect(systemVersion).toBe('n1=3.4.23,n2=custom-image,n3=3.4.23')
  expect(() => plan({ image: 'own:1' })).toThrow('would replace --image own:1')
})

test.each([
  ['version:upgrade', upgrade, ['a 2'], ['a 2', 'a 3']],
  ['version:downgrade', downgrade, ['b 2'], ['b 2', 'a 2']],
])(
  '%s of a mixed-version cluster moves nodes in one direction and skips no version',
  async (_, fault, injected, healed) => {
    const running: Record<string, string> = { a: '1', b: '3' }
    const changes: string[] = []
    const ignore = async () => ({})
    const cluster = {
      nodes: [{ name: 'a' }, { name: 'b' }],
      processes: { terminate: ignore, start: ignore },
      versions: {
        steps: ['1', '2', '3'],
        finish: ignore,
        of: (name: string) => running[name],
        change: async (name: string, version: string) => {
          running[name] = version
          changes.push(`${name} ${version}`)
        },
      },
    } as unknown as Cluster
    await fault.inject(cluster, { order: 'rolling', nodes: 'all' })
    expect(changes).toEqual(injected)
    await fault.heal(cluster)
    expect(changes).toEqual(healed)
  },
)
