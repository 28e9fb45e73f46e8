/** PostgreSQL-specific tests: settings, isolation levels, compare-and-set under contention, and restarts. */
import { describe, expect, it } from 'vitest'
import { type Client, DefiniteError, Refused, type RegisterCall } from '../../../harness/index.ts'
import { sharedCluster } from '../../../harness/testing/cluster.ts'
import { openAccounts, runLostUpdate, runWriteSkew } from '../testing/schedules.ts'
import { Connection } from './connection.ts'
import system, { clients } from './index.ts'

const never = new AbortController().signal
describe('a PostgreSQL server', () => {
  const shared = sharedCluster({
    name: 'postgres',
    system,
    nodes: 1,
    options: { fsync: 'off' },
  })
  const open = (): Promise<Client<RegisterCall>> => {
    const { cluster, options } = shared
    return clients.register({ cluster, node: cluster.nodes[0]!, options })
  }

  it('runs with the requested settings', async () => {
    const connection = await Connection.open(shared.cluster.nodes[0]!)
    const shown = async (name: string): Promise<unknown> =>
      (await connection.run({ name, text: `SHOW ${name}` }))[0]![0]
    expect(await shown('fsync')).toBe('off')
    expect(await shown('synchronous_commit')).toBe('on')
    expect(await shown('full_page_writes')).toBe('on')
    expect(await shown('server_version')).toMatch(`${system.version}.`)
    connection.close()
  })

  it('prevents lost updates only from repeatable read up, and write skew only at serializable', async () => {
    const open = (isolation: string) => Connection.open(shared.cluster.nodes[0]!, { isolation })
    const outcome = async (schedule: typeof runLostUpdate, isolation: string): Promise<unknown> => {
      const [first, second] = [await open(isolation), await open(isolation)]
      await openAccounts(first, 'x', 'y')
      return schedule(first, second).finally(() => first.close())
    }
    expect(await outcome(runLostUpdate, 'read committed')).toBe('both')
    expect(await outcome(runLostUpdate, 'repeatable read')).toBeInstanceOf(DefiniteError)
    expect(await outcome(runWriteSkew, 'repeatable read')).toBe('both')
    expect(await outcome(runWriteSkew, 'serializable')).toBeInstanceOf(DefiniteError)
  })

  it('lets exactly one concurrent compare-and-set win, and reports the winning value to the others', async () => {
    const clients = await Promise.all(Array.from({ length: 8 }, open))
    await clients[0]!.invoke({ f: 'write', key: 'contended', value: 0 }, never)
    for (let round = 0; round < 50; round++) {
      const from = round * clients.length
      const outcomes = await Promise.allSettled(
        clients.map((client, n) =>
          client.invoke({ f: 'cas', key: 'contended', value: [from, winner(round, n)] }, never),
        ),
      )
      const won = outcomes.flatMap((outcome, n) => (outcome.status === 'fulfilled' ? [n] : []))
      expect(won).toHaveLength(1)
      const now = winner(round, won[0]!)
      for (const outcome of outcomes) {
        if (outcome.status === 'fulfilled') continue
        expect(outcome.reason).toBeInstanceOf(Refused)
        expect((outcome.reason as Refused).value).toEqual([from, expect.any(Number), now])
      }
      const next = (round + 1) * clients.length
      await clients[0]!.invoke({ f: 'write', key: 'contended', value: next }, never)
    }
    await Promise.all(clients.map((client) => client.close()))
  })

  it('shuts down gracefully while a client is connected', async () => {
    const client = await open()
    const [ending] = await shared.cluster.processes!.terminate(['p1'], 10_000)
    expect(ending).toMatchObject({ by: 'itself' })
    await client.close()
    await shared.cluster.processes!.start(['p1'])
    await shared.cluster.awaitReady(60_000, never)
  })

  it('restarts after a kill despite a stale lock file and a half-created data folder', async () => {
    const before = await open()
    await before.invoke({ f: 'write', key: 'kept', value: 7 }, never)
    await shared.cluster.exec('p1', ['sh', '-c', 'test -s /data/postgres/postmaster.pid'])
    await shared.cluster.exec('p1', ['mkdir', '/data/postgres.new'])
    await shared.cluster.processes!.kill(['p1'])
    await expect(open()).rejects.toThrow()
    await shared.cluster.processes!.start(['p1'])
    await shared.cluster.awaitReady(60_000, never)
    const after = await open()
    expect(await after.invoke({ f: 'read', key: 'kept', value: null }, never)).toBe(7)
    await Promise.all([before, after].map((client) => client.close()))
  })
})

/** A value that is unique to one client and one round. */
const winner = (round: number, client: number): number => 1_000_000 + round * 100 + client
