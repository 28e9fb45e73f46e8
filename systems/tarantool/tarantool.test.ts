import { expect, test } from 'vitest'
import { DefiniteError, type Peer } from '../../harness/index.ts'
import { classifyError } from './connection.ts'
import system from './index.ts'

test.each([
  ['Quorum collection for a synchronous transaction is timed out', true],
  ['A rollback for a synchronous transaction is received', true],
  ["Can't modify data because this instance is in read-only mode.", true],
  ['Connection is closed.', false],
  ['Failed to write to disk', false],
])('classifies the error "%s" as definite: %s', (message, isDefinite) => {
  expect(classifyError(new Error(message)) instanceof DefiniteError).toBe(isDefinite)
})

test('the first instance is the primary, and a majority confirms its transactions', () => {
  const peers: readonly Peer[] = system
    .members(5)
    .map((member, index) => ({ ...member, address: `198.18.0.${index + 10}` }))
  const [first, second] = peers.map(
    (peer) => system.spec(peer, peers, { reads: 'primary', 'synchro-timeout-ms': 1500 }).files!['/etc/schism/init.lua'],
  )
  expect(first).toContain('read_only = false')
  expect(second).toContain('read_only = true')
  for (const script of [first, second]) {
    expect(script).toContain('replication_synchro_quorum = 3')
    expect(script).toContain('replication_synchro_timeout = 1.5')
  }
})
