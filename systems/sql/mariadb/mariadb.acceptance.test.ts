/** MariaDB-specific tests: settings, the anomalies that each isolation level allows, and replicas. */
import { describe, expect, it } from 'vitest'
import { DefiniteError } from '../../../harness/index.ts'
import { sharedCluster } from '../../../harness/testing/cluster.ts'
import { openAccounts, runLostUpdate, runWriteSkew } from '../testing/schedules.ts'
import { Connection } from './connection.ts'
import system from './index.ts'

const never = new AbortController().signal
describe('MariaDB with a replica', () => {
  const shared = sharedCluster({
    name: 'mariadb',
    system,
    nodes: 2,
    options: { reads: 'replica' },
  })
  const open = async (at: number, ...statements: readonly string[]): Promise<Connection> => {
    const connection = shared.closeLater(await Connection.open(shared.cluster.nodes[at]!))
    for (const text of statements) await connection.run({ name: '', text })
    return connection
  }

  it('runs with the requested settings', async () => {
    const connection = await open(0)
    const text = 'SELECT @@version, @@tx_isolation, @@innodb_snapshot_isolation, @@innodb_flush_log_at_trx_commit'
    const [row] = await connection.run({ name: '', text })
    expect(row?.map(String)).toEqual([expect.stringMatching(`^${system.version}.`), 'REPEATABLE-READ', '0', '1'])
  })

  it('allows a lost update at repeatable read', async () => {
    const [first, second] = [await open(0), await open(0)]
    await openAccounts(first, 'x', 'y')
    expect(await runLostUpdate(first, second)).toBe('both')
  })

  it('prevents a lost update with innodb_snapshot_isolation, but allows write skew', async () => {
    const isolated = () => open(0, 'SET SESSION innodb_snapshot_isolation = ON')
    const refusal = await runLostUpdate(await isolated(), await isolated())
    expect(refusal).toBeInstanceOf(DefiniteError)
    expect(String(refusal)).toContain('1020: Record has changed since last read')
    expect(await runWriteSkew(await isolated(), await isolated())).toBe('both')
  })

  it('fails a write definitely at serializable if another open transaction has read the row', async () => {
    const serializable = 'SET SESSION TRANSACTION ISOLATION LEVEL SERIALIZABLE'
    const first = await open(0, serializable, 'SET SESSION innodb_lock_wait_timeout = 0')
    const refusal = await runLostUpdate(first, await open(0, serializable)).catch((error: unknown) => error)
    expect(first.classifyError(refusal)).toBeInstanceOf(DefiniteError)
  })

  it('replicates a write eventually, and rejects writes on the replica', async () => {
    const { cluster, options } = shared
    const writer = await system.clients.set!({ cluster, node: cluster.nodes[0]!, options })
    await writer.invoke({ f: 'add', value: 5 }, never)
    const read = () => writer.invoke({ f: 'read', value: null }, never)
    await expect.poll(read, { timeout: 30_000 }).toEqual([5])
    await writer.close()
    const replica = await open(1)
    const text = 'INSERT INTO elements (value) VALUES (6)'
    const refusal = await replica.run({ name: '', text }).catch((error: unknown) => error)
    expect(replica.classifyError(refusal)).toBeInstanceOf(DefiniteError)
  })
})
