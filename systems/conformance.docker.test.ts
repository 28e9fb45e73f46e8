/**
 * Checks every system on a real cluster: basic operations without faults, and the outcomes that clients report when the
 * primary is paused or killed. Systems come from the catalog, so a new one is tested automatically.
 */

import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { RunningCluster } from '../harness/backends/cluster.ts'
import { dockerCluster } from '../harness/backends/docker/docker.ts'
import { loadCatalog } from '../harness/base/catalog.ts'
import {
  type Call,
  type Client,
  type ClusterNode,
  type DataType,
  DefiniteError,
  type OpenClient,
  type OptionValues,
  Refused,
  type System,
} from '../harness/index.ts'
import { isSelected } from './testing/selection.ts'

const never = new AbortController().signal
const READY_MS = 60_000
const { systems } = await loadCatalog()

/**
 * The reference systems to test, with their options. One is enough, because all of them use the same container runtime.
 * The long election timeout prevents spurious elections on a busy machine.
 */
const referenceSystemOptions: Readonly<Record<string, OptionValues>> = {
  raft: { 'election-ms': 1000 },
}
/** Longer timeouts, so that a busy machine does not make a system give up or fail over by itself. */
const longTimeouts: Readonly<Record<string, OptionValues>> = {
  tarantool: { 'synchro-timeout-ms': 20000 },
}
/**
 * Pauses between the writes of one client, ms. On a fast machine, Tarantool 2.6.0 often misses the quorum for a write
 * that follows another at once, although both replicas have it. The write then waits for its whole timeout.
 */
const writePausesMs: Readonly<Record<string, number>> = { tarantool: 20 }
/** Options that make acknowledged writes readable on every node, for systems whose defaults do not. */
const everyNodeReads: Readonly<Record<string, OptionValues>> = { galera: { 'sync-wait': 15 } }
/**
 * Systems where a transaction on another node may take its snapshot before the last commit, as snapshot isolation
 * allows.
 */
const withStaleSnapshots: ReadonlySet<string> = new Set(['mongodb-sharded'])
/** Systems that do not elect a new primary when the primary is killed. */
const withoutFailover: ReadonlySet<string> = new Set(['tarantool'])
const tested = [...systems]
  .filter(([name, { program }]) =>
    program === undefined
      ? isSelected(name)
      : name in referenceSystemOptions && process.env.SCHISM_SYSTEM === undefined,
  )
  // Libraries in worker nodes store no data of their own. Their tests are in short-runs.acceptance.test.ts.
  .filter(([, { image }]) => !('modules' in image))

describe.each(tested)('%s', (systemName, system) => {
  let cluster: RunningCluster
  let primary: string
  const defaults = Object.entries(system.options).map(([name, option]) => [name, option.default])
  const options: OptionValues = {
    ...Object.fromEntries(defaults),
    ...referenceSystemOptions[systemName],
    ...longTimeouts[systemName],
    ...everyNodeReads[systemName],
  }
  /** In a leaderless system, the first node stands in for the primary. */
  const isLeaderless = system.primaries === undefined
  const serving = (): readonly ClusterNode[] => cluster.nodes.filter(({ serves }) => serves)
  const transactionReader = (): ClusterNode => serving().at(withStaleSnapshots.has(systemName) ? 0 : -1)!
  const nodeCalled = (name: string): ClusterNode => cluster.nodes.find((n) => n.name === name)!

  /** Runs `work` with a new client. */
  const withClient = async <T>(
    type: DataType,
    node: ClusterNode,
    work: (invoke: (call: Call, signal?: AbortSignal) => Promise<unknown>) => Promise<T>,
  ): Promise<T> => {
    const client: Client = await (system.clients[type] as OpenClient)({ cluster, node, options })
    try {
      return await work((call, signal = never) => client.invoke(call, signal))
    } finally {
      await client.close()
    }
  }

  beforeAll(async () => {
    cluster = await dockerCluster.up({
      runId: `conformance-${systemName}-${process.pid}`,
      systemName,
      system,
      nodes: system.sizes.default,
      options,
      progress: () => {},
      signal: never,
    })
    await cluster.awaitReady(system.readyMs ?? READY_MS, never)
    primary = serving()[0]!.name
    // The timeout is long because the first run on a machine has to build the images.
  }, 900_000)
  afterAll(() => cluster?.down())

  if (system.primaries !== undefined)
    it('has one primary when it is ready', async () => {
      // On a busy machine, the primary may miss the timeout of the question, or there may be another election.
      let primaries: readonly string[] = []
      const ask = async (): Promise<readonly string[]> => {
        primaries = await cluster.primaries()
        return primaries
      }
      await expect.poll(ask).not.toHaveLength(0)
      expect(primaries).toHaveLength(1)
      primary = primaries[0]!
    })

  if (hasClient(system, 'register'))
    it('reads a register on one node after writing it on another', async () => {
      const [first, last] = [serving()[0]!, serving().at(-1)!]
      await withClient('register', first, async (invoke) => {
        expect(await invoke({ f: 'read', key: 'a', value: null })).toBeNull()
        expect(await invoke({ f: 'write', key: 'a', value: 1 })).toBe(1)
      })
      await withClient('register', last, async (invoke) => {
        expect(await invoke({ f: 'read', key: 'a', value: null })).toBe(1)
        expect(await invoke({ f: 'cas', key: 'a', value: [1, 2] })).toEqual([1, 2])
        expect(await invoke({ f: 'read', key: 'a', value: null })).toBe(2)
        expect(await invoke({ f: 'read', key: 'b', value: null })).toBeNull()
      })
    })

  if (hasClient(system, 'register'))
    it('reports the actual value when a compare-and-set fails', () =>
      withClient('register', serving()[0]!, async (invoke) => {
        const onNothing = await failureOf(invoke({ f: 'cas', key: 'c', value: [1, 2] }))
        expect(onNothing).toBeInstanceOf(Refused)
        expect((onNothing as Refused).value).toEqual([1, 2, null])
        await invoke({ f: 'write', key: 'c', value: 7 })
        const onOther = await failureOf(invoke({ f: 'cas', key: 'c', value: [1, 2] }))
        expect((onOther as Refused).value).toEqual([1, 2, 7])
        expect(await invoke({ f: 'read', key: 'c', value: null })).toBe(7)
      }))

  if (hasClient(system, 'set'))
    it('reads a set on one node after adding to it on another', async () => {
      await withClient('set', serving()[0]!, async (invoke) => {
        expect(await invoke({ f: 'read', value: null })).toEqual([])
        for (const value of [3, 14, 100]) expect(await invoke({ f: 'add', value })).toBe(value)
      })
      const all = await withClient('set', serving().at(-1)!, (invoke) => invoke({ f: 'read', value: null }))
      expect((all as number[]).toSorted((a, b) => a - b)).toEqual([3, 14, 100])
    })

  if (hasClient(system, 'list-append'))
    it('appends to and reads lists in transactions', async () => {
      await withClient('list-append', serving()[0]!, async (invoke) => {
        const seen = [
          ['append', 1, 3],
          ['r', 1, [3]],
          ['append', 1, 1],
          ['r', 2, []],
        ]
        expect(await invoke(txn(['append', 1, 3], ['r', 1, null], ['append', 1, 1], ['r', 2, null]))).toEqual(seen)
      })
      await withClient('list-append', transactionReader(), async (invoke) => {
        expect(await invoke(txn(['r', 1, null]))).toEqual([['r', 1, [3, 1]]])
        expect(await invoke(txn(['append', 1, 2], ['r', 1, null]))).toEqual([
          ['append', 1, 2],
          ['r', 1, [3, 1, 2]],
        ])
      })
    })

  if (hasClient(system, 'rw-register'))
    it('writes and reads registers in transactions', async () => {
      await withClient('rw-register', serving()[0]!, async (invoke) => {
        const seen = [
          ['w', 1, 3],
          ['w', 1, 4],
          ['r', 1, 4],
          ['r', 2, null],
        ]
        expect(await invoke(txn(['w', 1, 3], ['w', 1, 4], ['r', 1, null], ['r', 2, null]))).toEqual(seen)
      })
      await withClient('rw-register', transactionReader(), async (invoke) => {
        expect(await invoke(txn(['r', 1, null]))).toEqual([['r', 1, 4]])
      })
    })

  if (hasClient(system, 'bank'))
    it('preserves the total balance and rejects an overdraft', async () => {
      const open: Call = { f: 'open', value: { a: 10, b: 1 } }
      await withClient('bank', serving()[0]!, async (invoke) => {
        await invoke(open)
        const transfer = (amount: number): Call => ({
          f: 'transfer',
          value: { from: 'a', to: 'b', amount },
        })
        await invoke(transfer(4))
        expect(await failureOf(invoke(transfer(7)))).toBeInstanceOf(DefiniteError)
      })
      await withClient('bank', transactionReader(), async (invoke) => {
        await invoke(open)
        expect(await invoke({ f: 'read', value: null })).toEqual({ a: 6, b: 5 })
      })
    })

  if (hasClient(system, 'predicate'))
    it('inserts a row only if the transaction finds none', async () => {
      const insert = (table: string, row: number): Call => ({
        f: 'insert',
        key: 1,
        value: { table, row },
      })
      await withClient('predicate', serving()[0]!, async (invoke) => {
        expect(await invoke(insert('b', 7))).toEqual({ table: 'b', row: 7 })
        expect(await failureOf(invoke(insert('a', 8)))).toBeInstanceOf(DefiniteError)
      })
      await withClient('predicate', transactionReader(), async (invoke) => {
        expect(await invoke({ f: 'scan', key: 1, value: null })).toEqual([[7], [7]])
      })
    })

  if (hasClient(system, 'lock'))
    it('grants a lock to one client at a time', async () => {
      const acquire: Call = { f: 'acquire', key: 'a', value: { ttlMs: 60_000 } }
      const release: Call = { f: 'release', key: 'a', value: null }
      await withClient('lock', serving()[0]!, async (one) => {
        // Retry the acquire. Redlock gives its servers very little time to answer, so an attempt may fail on a busy
        // machine.
        await expect.poll(() => one(acquire).catch(() => null)).toMatchObject({ ttlMs: 60_000 })
        await withClient('lock', serving().at(-1)!, async (other) => {
          expect(await failureOf(other(acquire))).toBeInstanceOf(DefiniteError)
          expect(await failureOf(other(release))).toBeInstanceOf(DefiniteError)
          await one(release)
          await expect.poll(() => other(acquire).catch(() => null)).toMatchObject({ ttlMs: 60_000 })
        })
      })
    })

  if (hasClient(system, 'queue'))
    it('dequeues on one node, in order, the elements enqueued on another', async () => {
      const dequeue: Call = { f: 'dequeue', value: null }
      await withClient('queue', serving()[0]!, async (invoke) => {
        expect(await invoke(dequeue)).toBeNull()
        for (const value of [3, 14]) expect(await invoke({ f: 'enqueue', value })).toBe(value)
      })
      await withClient('queue', serving().at(-1)!, async (invoke) => {
        expect([await invoke(dequeue), await invoke(dequeue)]).toEqual([3, 14])
        expect(await invoke(dequeue)).toBeNull()
      })
    })

  if (hasClient(system, 'log'))
    it('polls on one node, in order, the messages sent on another', async () => {
      await withClient('log', serving()[0]!, async (invoke) => {
        for (const message of [3, 14, 5]) await invoke({ f: 'send', value: [['send', 0, message]] })
      })
      await withClient('log', serving().at(-1)!, async (invoke) => {
        await invoke({ f: 'assign', value: [[0, 0]] })
        const seen: unknown[] = []
        const read = async (): Promise<unknown> => {
          const [[, polled]] = (await invoke({ f: 'poll', value: [['poll', null]] })) as [
            [string, Record<string, [number, number][]>],
          ]
          seen.push(...(polled[0] ?? []).map(([, message]) => message))
          return seen
        }
        await expect.poll(read, { timeout: 30_000 }).toEqual([3, 14, 5])
      })
    })

  // The remaining tests use a register to check that data survives.
  if (!hasClient(system, 'register')) return

  it('reports a timed-out write to a paused primary as indefinite', async () => {
    await withClient('register', nodeCalled(primary), async (invoke) => {
      await invoke({ f: 'write', key: 'frozen', value: 1 })
      await cluster.processes!.pause([primary])
      // The timeout is usually shorter than an election, so the primary keeps its role.
      const outcome = await invoke({ f: 'write', key: 'frozen', value: 2 }, AbortSignal.timeout(300)).catch(
        (error: unknown) => error,
      )
      await cluster.processes!.resume([primary])
      expect(outcome).not.toBeInstanceOf(DefiniteError)
    })
    await cluster.awaitReady(system.readyMs ?? READY_MS, never)
    const value = await withClient('register', nodeCalled(primary), (invoke) =>
      invoke({ f: 'read', key: 'frozen', value: null }),
    )
    expect([1, 2]).toContain(value)
  })

  // Leaderless systems skip the next test. The test that kills all nodes covers their recovery.
  const keepsPrimary = system.sizes.default === 1 || withoutFailover.has(systemName)
  const recovery = keepsPrimary ? 'restarts' : 'fails over, restarts'
  if (!isLeaderless)
    it(`${recovery} the killed primary, then serves on every node, and no read returns a failed write`, async ({
      signal,
    }) => {
      const failed: unknown[] = []
      let last = 0
      let acknowledged = 0
      let isKilled = false
      const write = async (): Promise<void> => {
        acknowledged = 0
        primary = (await cluster.primaries())[0] ?? primary
        await withClient('register', nodeCalled(primary), async (invoke) => {
          for (; !isKilled; acknowledged++) {
            if (systemName in writePausesMs) await cluster.sleep(writePausesMs[systemName]!, never)
            await invoke({ f: 'write', key: 'killed', value: ++last }).catch((error: unknown) => {
              if (error instanceof DefiniteError) failed.push(last)
              throw error
            })
          }
        })
      }
      // Retry until more than 20 writes in a row succeed. On a busy machine, a write may time out or the primary may
      // change.
      const writing = (async () => {
        do await write().catch(() => cluster.sleep(100, never))
        while (acknowledged <= 20 && !signal.aborted)
      })()
      await expect.poll(() => acknowledged, { timeout: 120_000 }).toBeGreaterThan(20)
      await cluster.processes!.kill([primary])
      isKilled = true
      await writing

      const others = async (): Promise<readonly string[]> =>
        (await cluster.primaries()).filter((name) => name !== primary)
      if (!keepsPrimary) await expect.poll(others, { timeout: 30_000, interval: 100 }).toHaveLength(1)
      await cluster.processes!.start([primary])
      await cluster.awaitReady(system.readyMs ?? READY_MS, never)
      if (!keepsPrimary) expect(await cluster.primaries()).not.toContain(primary)

      for (const node of serving())
        await withClient('register', node, async (invoke) => {
          expect(failed).not.toContain(await invoke({ f: 'read', key: 'killed', value: null }))
          await invoke({ f: 'write', key: node.name, value: 1 })
        })
    })

  it('keeps its data when all nodes are killed and restarted', async () => {
    const names = cluster.nodes.map(({ name }) => name)
    await withClient('register', serving()[0]!, (invoke) => invoke({ f: 'write', key: 'kept', value: 5 }))
    await cluster.processes!.kill(names)
    await cluster.processes!.start(names)
    await cluster.awaitReady(system.readyMs ?? READY_MS, never)
    await withClient('register', serving().at(-1)!, async (invoke) => {
      expect(await invoke({ f: 'read', key: 'kept', value: null })).toBe(5)
    })
  })
})

const hasClient = (system: System, type: string): boolean => type in system.clients

const txn = (...value: readonly unknown[]): Call => ({ f: 'txn', value })

const failureOf = (completion: Promise<unknown>): Promise<unknown> =>
  completion.then(
    (value) => expect.unreachable(`completed with ${JSON.stringify(value)}`),
    (error: unknown) => error,
  )
