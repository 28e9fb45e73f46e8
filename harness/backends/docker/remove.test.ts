import { setImmediate } from 'node:timers/promises'
import { expect, test } from 'vitest'
import type { Engine } from '../shared/engine/engine.ts'
import { removeLabelled } from './remove.ts'

const describe = (Id: string) => {
  const Networks = Id.startsWith('-') ? {} : { [Id[0]!]: {} }
  return { Id, Names: [], Labels: {}, State: 'running', NetworkSettings: { Networks } }
}

/** @param names each begins with the letter of the container's network, or with `-` if it has none */
const createEngine = (names: readonly string[], methods: object) =>
  ({
    version: async () => ({}),
    info: async () => ({}),
    listContainers: async () => names.map(describe),
    listNetworks: async () => [],
    listVolumes: async () => ({}),
    ...methods,
  }) as unknown as Engine

/** Removes containers from a fake engine. Returns the groups of containers whose removals have overlapped. */
const listOverlaps = async (names: readonly string[]): Promise<readonly string[]> => {
  const [leaving, overlaps] = [new Set<string>(), [] as string[]]
  const remove = async (name: string) => {
    overlaps.push([...leaving.add(name)].join(' '))
    await setImmediate()
    leaving.delete(name)
  }
  const engine = createEngine(names, { getContainer: (name: string) => ({ remove: () => remove(name) }) })
  expect((await removeLabelled(engine, () => true)).containers).toEqual(names)
  return overlaps
}

test('containers leave a network one at a time', async () => {
  expect(await listOverlaps(['a1', 'a2', 'a3'])).toEqual(['a1', 'a2', 'a3'])
})

test('containers of different networks, or of none, are removed together', async () => {
  expect(await listOverlaps(['-1', '-2', 'a1', 'b1'])).toContain('-1 -2 a1 b1')
})

test('a network is removed only after a container that another process is removing', async () => {
  const steps: string[] = []
  const engine = createEngine(['a1'], {
    getContainer: () => ({
      remove: () => Promise.reject(Object.assign(new Error('already in progress'), { statusCode: 409 })),
      wait: ({ condition }: { condition: string }) => setImmediate().then(() => steps.push(`a1 is ${condition}`)),
    }),
    listNetworks: async () => [{ Id: 'a', Name: 'a' }],
    getNetwork: () => ({ remove: async () => steps.push('a is removed') }),
  })
  await removeLabelled(engine, () => true)
  expect(steps).toEqual(['a1 is removed', 'a is removed'])
})
