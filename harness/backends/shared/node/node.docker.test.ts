/** Tests the storage, clocks and messages of programs that run as processes in containers. */
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { wallTime } from '../../../base/clock.ts'
import { DefiniteError } from '../../../base/errors.ts'
import type { NodeConnection } from '../../../plugin/capabilities/messages.ts'
import { CONDA_NODE } from '../../../plugin/container.ts'
import type { Body } from '../../../plugin/program.ts'
import type { RunningCluster } from '../../cluster.ts'
import { dockerCluster } from '../../docker/docker.ts'
import { toyRequest, toySystem } from '../../docker/testing/toy-cluster.ts'
import { programContainerSpec } from './spec.ts'

const never = new AbortController().signal
const keeper = join(import.meta.dirname, '../../../testing/keeper.ts')

describe('a program in a container', () => {
  let cluster: RunningCluster
  const open: NodeConnection[] = []

  const ask = async (node: string, body: Body): Promise<Body> => {
    const conversation = await cluster.messages!.open(node)
    open.push(conversation)
    return conversation.request(body, never, 2000)
  }
  /** Polls the node's value, which also waits for the node to start. */
  const value = (node: string) =>
    expect.poll(() => ask(node, { type: 'get' }).then(({ value }) => value, String), {
      timeout: 30_000,
    })

  beforeAll(async () => {
    const base = toySystem({
      image: { conda: [CONDA_NODE] },
      ready: async (cluster) => {
        for (const { name } of cluster.nodes) {
          const conversation = await cluster.messages!.open(name)
          await conversation.request({ type: 'get' }, never, 1000)
          await conversation.close()
        }
      },
    })
    cluster = await dockerCluster.up(
      toyRequest({
        system: { ...base, spec: programContainerSpec(keeper) },
        needs: { 'lose-unsynced': ['volume'], 'clock-jump': ['clock'] },
      }),
    )
    await cluster.awaitReady(60_000, never)
  })
  afterAll(async () => {
    await Promise.all(open.map((conversation) => conversation.close()))
    await cluster?.down()
  })

  it('keeps unsynced writes after a kill, but only synced writes after a power failure', async () => {
    await ask('n1', { type: 'put', value: 'written' })
    await cluster.processes!.kill(['n1'])
    await cluster.processes!.start(['n1'])
    await value('n1').toBe('written')

    await ask('n1', { type: 'save', value: 'synced' })
    await ask('n1', { type: 'put', value: 'lost' })
    await cluster.processes!.kill(['n1'])
    const [loss] = await cluster.disks!.loseUnsynced(['n1'])
    expect(loss).toMatchObject({ filesBack: 1 })
    await cluster.processes!.start(['n1'])
    await value('n1').toBe('synced')
  })

  it('sees clock jumps in its wall clock', async () => {
    const aheadMs = async (): Promise<number> => {
      const { now } = await ask('n2', { type: 'get' })
      return (now as number) - wallTime().getTime()
    }
    expect(Math.abs(await aheadMs())).toBeLessThan(20_000)
    await cluster.clocks!.set(['n2'], { kind: 'jump', ms: 60_000 })
    await expect.poll(aheadMs).toBeGreaterThan(40_000)
    await cluster.clocks!.clear('jump')
    await expect.poll(aheadMs).toBeLessThan(20_000)
  })

  it('fails a request definitely when partitioned from clients, and indefinitely when paused', async () => {
    await cluster.network!.setGrudge({ n3: ['clients'] })
    await expect(ask('n3', { type: 'put', value: 1 })).rejects.toThrow(DefiniteError)
    await cluster.network!.clear()
    await cluster.processes!.pause(['n3'])
    const unknown = await ask('n3', { type: 'put', value: 2 }).catch((error: unknown) => error)
    expect(unknown).toBeInstanceOf(Error)
    expect(unknown).not.toBeInstanceOf(DefiniteError)
    await cluster.processes!.resume(['n3'])
    await value('n3').toBe(2)
  })

  it('exits on SIGTERM, and crashes with a stack trace in its log when it throws', async () => {
    const [ending] = await cluster.processes!.terminate(['n3'], 5000)
    expect(ending).toMatchObject({ node: 'n3', by: 'itself' })
    await expect(ask('n3', { type: 'get' })).rejects.toThrow(DefiniteError)
    await expect(ask('n2', { type: 'fall' })).rejects.toThrow('the connection ended')
    await expect.poll(() => cluster.processes!.state('n2')).toMatchObject({ state: 'gone' })
    expect(await logOf(cluster, 'n2')).toMatch(/Error: fell\n.* +at /)
  })
})

const logOf = async (cluster: RunningCluster, node: string): Promise<string> => {
  const folder = await mkdtemp(join(tmpdir(), 'schism-logs-'))
  try {
    await cluster.saveLogs(folder)
    return await readFile(join(folder, `${node}.log`), 'utf8')
  } finally {
    await rm(folder, { recursive: true })
  }
}
