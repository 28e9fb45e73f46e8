/** Tests synchronous replication in PostgreSQL: commits that are cancelled while they wait for a standby. */
import { describe, expect, it } from 'vitest'
import { type Client, DefiniteError, type OptionValues, type SetCall } from '../../../harness/index.ts'
import { sharedCluster } from '../../../harness/testing/cluster.ts'
import system from './index.ts'

const never = new AbortController().signal
/**
 * When clients cancel a commit. It must already be waiting for a standby by then, or the cancellation would abort it.
 */
const CANCEL_MS = 1000

describe('a primary of PostgreSQL that is cut off from its standbys', () => {
  const shared = sharedCluster({
    name: 'postgres-replicated',
    system,
    nodes: 3,
    // Use a long lease: on a busy machine, a short one would expire while the primary is isolated.
    options: { replication: 'synchronous', 'cancel-after-ms': CANCEL_MS, 'lease-s': 30 },
  })
  const open = async (name: string, options: OptionValues = {}): Promise<Client<SetCall>> => {
    const { cluster } = shared
    const node = cluster.nodes.find((node) => node.name === name)!
    return shared.closeLater(await system.clients.set!({ cluster, node, options: { ...shared.options, ...options } }))
  }

  it('commits locally with a warning when the wait is cancelled, and shows the write to other clients', async () => {
    const { cluster } = shared
    let primary: string | undefined
    // Retry, because a slow server may not report itself as the primary in time.
    const ask = async () => {
      primary = (await cluster.primaries())[0]
      return primary
    }
    await expect.poll(ask, { timeout: 30_000 }).toBeDefined()
    const heeding = await open(primary!)
    const ignoring = await open(primary!, { warnings: 'ignored' })
    // This client never cancels: on a busy machine, even a connected standby may take longer than `CANCEL_MS`.
    const patient = await open(primary!, { 'cancel-after-ms': 0 })
    expect(await patient.invoke({ f: 'add', value: 1 }, never)).toBe(1)

    const rest = cluster.nodes.map(({ name }) => name).filter((name) => name !== primary)
    const cut = Object.fromEntries(rest.map((name) => [name, [primary!]]))
    await cluster.network!.setGrudge({ ...cut, [primary!]: rest })

    const doubt = await heeding.invoke({ f: 'add', value: 2 }, never).catch((error: unknown) => error)
    expect(String(doubt)).toContain('might not have been replicated')
    expect(doubt).not.toBeInstanceOf(DefiniteError)
    expect(await ignoring.invoke({ f: 'add', value: 3 }, never)).toBe(3)
    expect(await ignoring.invoke({ f: 'read', value: null }, never)).toEqual(expect.arrayContaining([1, 2, 3]))
  })

  it('commits without a warning only for clients that do not wait for a standby', async () => {
    const add = async (name: string, value: number): Promise<unknown> =>
      (await open(name, { waits: 'some' })).invoke({ f: 'add', value }, never)
    expect(await add('p2', 4)).toBe(4)
    await expect(add('p1', 5)).rejects.toThrow('might not have been replicated')
  })
})
