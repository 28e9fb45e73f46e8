/** Checks which node an SQL client names for its calls. */
import { expect, test } from 'vitest'
import type { ClientContext } from '../../harness/index.ts'
import { createSqlClients } from './clients.ts'
import type { Connection } from './connection.ts'
import { dialect } from './postgres/dialect.ts'

const connection: Connection = {
  run: async () => [],
  begin: async () => {},
  commit: async () => {},
  classifyError: (error) => error,
  close: () => {},
}

test('a client names the primary for a write and the replica for a read', async () => {
  const clients = createSqlClients(
    () => dialect,
    async () => ({ writes: { node: 'n1', connection }, reads: { node: 'n3', connection } }),
  )
  const client = await clients.set({ options: {} } as ClientContext)
  const { signal } = new AbortController()
  await client.invoke({ f: 'add', value: 7 }, signal)
  expect(client.servedBy?.()).toBe('n1')
  await client.invoke({ f: 'read', value: null }, signal)
  expect(client.servedBy?.()).toBe('n3')
})
