/** Galera-specific tests: conflicting transactions on different nodes, an isolated node, and a failed bootstrap. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { execa } from 'execa'
import { describe, expect, it, onTestFinished } from 'vitest'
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

it('the cluster recovers if the node that bootstraps it after a power failure crashes', async () => {
  const after = (episode: number, plus: number) => ({ on: 'healed', episode, plus })
  const crash = { call: 'fsync', nth: 2, losesUnsynced: true }
  // A hunt has found this plan. The slow disks of g1 and g2 leave g3 with the newest transactions, so g3 bootstraps.
  const episodes = [
    { at: 2, for: 0.45, fault: 'disk-slow', plan: { targets: ['g1', 'g2'], bytesPerSecond: 65_536 } },
    { at: 2.3, for: 0.3, fault: 'lose-unsynced', plan: { targets: 'all' } },
    { when: after(1, 2.75), for: 0.3, fault: 'syscall:crash', plan: { targets: 'all', ...crash } },
    { when: after(2, 0), for: 2.92, fault: 'lose-unsynced', plan: { targets: ['g3'] } },
    { when: after(3, 3.11), for: 2.29, fault: 'syscall:crash', plan: { targets: ['g3'], ...crash } },
    { at: 0, for: 15, fault: 'slow', plan: { links: { of: 'all' }, ms: 30, jitterMs: 15, distribution: 'uniform' } },
  ]
  const cwd = mkdtempSync(join(tmpdir(), 'schism-galera-'))
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  writeFileSync(join(cwd, 'plan.json'), JSON.stringify({ episodes }))
  const bin = join(import.meta.dirname, '../../../bin/schism.mjs')
  const words =
    'test galera -w register -o sync-wait=15 --seed 1 --time-limit 17 --backend virtual-time --plan plan.json'
  const { exitCode, all } = await execa('node', [bin, ...words.split(' ')], { cwd, all: true, reject: false })
  expect(exitCode, all).toBe(0)
})
