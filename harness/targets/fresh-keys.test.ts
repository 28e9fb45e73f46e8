import { expect, test } from 'vitest'
import type { Call } from '../../checkers/core/history/history.ts'
import type { ClientContext, OpenClient } from '../plugin/client.ts'
import type { System } from '../plugin/system.ts'
import { withFreshKeys } from './fresh-keys.ts'

const seen: Call[] = []
const echo: OpenClient = async () => ({
  invoke: async (call) => seen.at(seen.push(call) - 1)!.value,
  close: async () => {},
})
const clients = { register: echo, 'list-append': echo, set: echo } as System['clients']

test('all clients of a run move their keys alike, and answers have the keys of the workload', async () => {
  const fresh = withFreshKeys({ clients }).clients as Record<string, OpenClient>
  const context = { cluster: { nodes: [{}] } } as unknown as ClientContext
  const invoke = async (type: string, call: Call) =>
    (await fresh[type]!(context)).invoke(call, new AbortController().signal)
  const steps = [
    ['append', 2, 7],
    ['r', 3, null],
  ]
  await invoke('register', { f: 'write', key: 1, value: 5 })
  expect(await invoke('list-append', { f: 'txn', value: steps })).toEqual(steps)
  const offset = Number(seen[0]!.key) - 1
  expect([offset % 10_000, offset < 2 ** 31]).toEqual([0, true])
  expect(seen[1]!.value).toEqual([
    ['append', offset + 2, 7],
    ['r', offset + 3, null],
  ])
})

test('a data type without keys is offered only if the system has a setUp', () => {
  expect(Object.keys(withFreshKeys({ clients }).clients)).toEqual(['register', 'list-append'])
  expect(withFreshKeys({ clients, setUp: async () => undefined }).clients).toHaveProperty('set')
})
