/** A hunt must test the deployment that the user has declared. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { createTestFolder } from '../../results/testing/folders.ts'
import { virtualTimeBackend } from '../backends/virtual-time/backend.ts'
import { createChooser } from '../search/hunt/strategies.ts'
import { fewerNodes } from '../search/minimize/reductions.ts'
import { loadSystem } from '../targets/resolve.ts'
import { specifyHunt } from './open-hunt.ts'

const file = join(createTestFolder(), 'compose.yaml')

/** Returns the sizes of the first runs of a hunt and of their minimization, and its advice. */
const planHunt = async (replicas: number, given: { readonly nodes?: number } = {}) => {
  const api = { image: 'a', ports: ['8080'], deploy: { replicas } }
  writeFileSync(file, JSON.stringify({ services: { api } }))
  const system = { compose: [file], services: ['api'], client: 'http' }
  const found = await loadSystem({ system: '', userSystem: system })
  const request = {
    system,
    options: {},
    parameters: { backend: 'virtual-time', ...given },
  } as const
  const context = { printLine: () => {}, signal: new AbortController().signal }
  const abilities = virtualTimeBackend.listAbilities({})
  const hunt = { ...(await specifyHunt(request, found, context)), abilities }
  const chooser = createChooser(hunt, { nextSeed: 1 }, found.catalog)
  const runs = Array.from({ length: 30 }, () => chooser.next().run)
  const smaller = runs.flatMap((run) => fewerNodes(run, found.system))
  const sizes = new Set([...runs, ...smaller].map(({ nodes }) => nodes))
  return { sizes: [...sizes], advice: found.suggestReplicas!(hunt.nodes!) }
}

test.each([1, 3, 5])('each run of a hunt has the %i replicas of the compose file', async (replicas) => {
  expect((await planHunt(replicas)).sizes).toEqual([replicas])
})

test('a hunt of one replica suggests a second one, and --nodes starts it', async () => {
  expect((await planHunt(1)).advice).toMatch(/^api ran as one replica.* add --nodes 2 /)
  expect(await planHunt(1, { nodes: 2 })).toEqual({ sizes: [2], advice: undefined })
})
