import { setImmediate } from 'node:timers/promises'
import { expect, test } from 'vitest'
import type { Engine } from '../shared/engine/engine.ts'
import { removeLabelled } from './remove.ts'

/**
 * Removes containers from a fake engine. A name begins with the letter of its network, or with `-` if it has none.
 * @returns the groups of containers whose removals have overlapped
 */
const listOverlaps = async (names: readonly string[]): Promise<readonly string[]> => {
  const [leaving, overlaps] = [new Set<string>(), [] as string[]]
  const remove = async (name: string) => {
    overlaps.push([...leaving.add(name)].join(' '))
    await setImmediate()
    leaving.delete(name)
  }
  const describe = (Id: string) => {
    const Networks = Id.startsWith('-') ? {} : { [Id[0]!]: {} }
    return { Id, Names: [], Labels: {}, State: 'running', NetworkSettings: { Networks } }
  }
  const engine = {
    version: async () => ({}),
    info: async () => ({}),
    listContainers: async () => names.map(describe),
    listNetworks: async () => [],
    listVolumes: async () => ({}),
    getContainer: (name: string) => ({ remove: () => remove(name) }),
  } as unknown as Engine
  expect((await removeLabelled(engine, () => true)).containers).toEqual(names)
  return overlaps
}

test('containers leave a network one at a time', async () => {
  expect(await listOverlaps(['a1', 'a2', 'a3'])).toEqual(['a1', 'a2', 'a3'])
})

test('containers of different networks, or of none, are removed together', async () => {
  expect(await listOverlaps(['-1', '-2', 'a1', 'b1'])).toContain('-1 -2 a1 b1')
})
