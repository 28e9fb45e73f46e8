/** Galera-specific tests: conflicting transactions on different nodes, and an isolated node. */
import { setTimeout } from 'node:timers/promises'
import { describe, expect, it } from 'vitest'
import { DefiniteError } from '../../../harness/index.ts'
import { sharedCluster } from '../../../harness/testing/cluster.ts'
import { Connection } from '../mariadb/connection.ts'
import { openAccounts, readBalance, runLostUpdate } from '../testing/schedules.ts'
import system from './index.ts'

describe('Galera', () => {
  const shared = sharedCluster({ name: 'galera', system, nodes: 3 })
  const open = async (at: number): Promise<Connection> =>
    shared.closeLater(await Connection.open(shared.cluster.nodes[at]!))

  it('allows a lost update between transactions on different nodes', async () => {
    const [first, second, witness] = [await open(0), await open(1), await open(1)]
    await openAccounts(first, 'x', 'y')
    const isThere = (value: number) => () =>
      expect.poll(() => readBalance(witness, 'x'), { timeout: 30_000, interval: 10 }).toBe(value)
    await isThere(1)()
    // Wait a little after the write becomes visible. Until Galera has finished applying it, it still conflicts with
    // local writes.
    const isApplied = () => isThere(2)().then(() => setTimeout(500))
    expect(await runLostUpdate(first, second, isApplied)).toBe('both')
    await isThere(3)()
  })

  it('commits one of two conflicting writers on different nodes, and fails the other definitely', async () => {
    const [first, second] = [await open(0), await open(1)]
    const write = { name: 'write', text: "UPDATE accounts SET balance = ? WHERE id = 'x'" }
    for (const [at, connection] of [first, second].entries()) {
      await connection.begin()
      await connection.run(write, [10 + at])
    }
    await first.commit()
    const refusal = await second.commit().catch((error: unknown) => error)
    expect(second.classifyError(refusal)).toBeInstanceOf(DefiniteError)
    expect(await readBalance(first, 'x')).toBe(10)
  })

  it('rejects reads on an isolated node with a definite error', async () => {
    const alone = await open(2)
    await shared.cluster.network!.setGrudge({ g3: ['g1', 'g2'], g1: ['g3'], g2: ['g3'] })
    const text = 'SELECT value FROM elements'
    const ask = () => alone.run({ name: '', text }).catch((error: unknown) => alone.classifyError(error))
    await expect.poll(ask, { timeout: 30_000, interval: 100 }).toBeInstanceOf(DefiniteError)
  })
})
