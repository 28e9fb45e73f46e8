/** Tests the containers that `pre_start` adds to a system. `oracle.virtual-time.docker.test.ts` runs them. */
import { expect, test } from 'vitest'
import { createTestFolder, writerIn } from '../../../results/testing/folders.ts'
import { loadCatalog } from '../../base/catalog.ts'
import { createComposeSystem } from '../compose-system.ts'

const catalog = await loadCatalog(undefined, ['systems'])
const write = writerIn(createTestFolder())

const createSystem = (more: object) => {
  const web = { image: 'web', depends_on: ['db'], pre_start: [{ command: 'one' }, { image: 'tool' }], ...more }
  const compose = [
    write('compose.yaml', JSON.stringify({ services: { web, db: { image: 'db' } }, volumes: { data: {} } })),
  ]
  return createComposeSystem({ compose, services: ['web'], client: 'redis' }, catalog, {}).system
}

test('the steps run once and in order, after the dependencies and before all replicas', () => {
  const system = createSystem({})
  const peers = [...system.members(2), ...system.helpers!].map((member) => ({ ...member, address: '' }))
  const described = peers.map((peer) => {
    const { after = [], joins } = system.spec(peer, peers, {}).settings!
    return [peer.name, after.map(({ name, until }) => `${name} ${until}`).join(), joins]
  })
  expect(described).toEqual([
    ['web-1', 'web-pre_start2 completed', undefined],
    ['web-2', 'web-pre_start2 completed', undefined],
    ['db', '', undefined],
    ['web-pre_start1', 'db started', 'web-1'],
    ['web-pre_start2', 'web-pre_start1 completed', 'web-1'],
  ])
})

test('a service cannot get more nodes if the steps would prepare the volume of only one', () => {
  const volumes = ['data:/data']
  expect(createSystem({ volumes }).sizes.allowed).toEqual([1])
  expect(createSystem({ volumes, scale: 2 }).sizes.allowed).toContain(3)
  expect(createSystem({}).sizes.allowed).toContain(3)
})
