/** Controllers in PID namespaces of their own, as in two containers that share an engine. */
import { once } from 'node:events'
import { setTimeout as delay } from 'node:timers/promises'
import { execa } from 'execa'
import { expect, test } from 'vitest'
import { openEngine } from '../shared/engine/engine.ts'
import { cleanLeftovers } from './remove.ts'
import { listLeftovers, readCounter, toyRequest, withCluster } from './testing/toy-cluster.ts'

/** Starts a controller in a new PID namespace. It cleans up, starts a cluster, prints "up" and waits. */
const startElsewhere = (runId: string) => {
  const script = `
    const { dockerCluster } = await import(${JSON.stringify(`${import.meta.dirname}/docker.ts`)})
    const { toyRequest } = await import(${JSON.stringify(`${import.meta.dirname}/testing/toy-cluster.ts`)})
    await dockerCluster.clean({ all: true })
    await dockerCluster.up(toyRequest({ runId: '${runId}', nodes: 1 }))
    console.log('up')
    setInterval(() => {}, 1000)
  `
  const node = [process.execPath, '--import', 'tsx', '--input-type=module', '-e', script]
  // Do not add a mount namespace. It would copy the host's mounts, and so keep the disks of other tests busy.
  return execa('unshare', ['--pid', '--kill-child', ...node], { reject: false })
}

/** Skipping the grace period is safe: other tests may be starting a cluster, but never in another PID namespace. */
const cleanAtOnce = () => cleanLeftovers(openEngine(), { all: false, startMs: 0 })

test.runIf(process.getuid?.() === 0)(
  'a live run in another PID namespace is left alone, and is removed once its controller is dead',
  async () => {
    await withCluster({ nodes: 1 }, async (cluster, ownRun) => {
      const { runId } = toyRequest()
      const other = startElsewhere(runId)
      await once(other.stdout, 'data')
      await cleanAtOnce()
      expect([(await listLeftovers(ownRun)).length, (await listLeftovers(runId)).length]).toEqual([5, 5])
      expect(await readCounter(cluster, 'n1')).toBeGreaterThan(0)

      other.kill('SIGKILL')
      await other
      await delay(500)
      await cleanLeftovers(openEngine(), { all: false })
      expect(await listLeftovers(runId), 'a run this young may still be starting').toHaveLength(5)
      await expect.poll(() => cleanAtOnce().then(() => listLeftovers(runId))).toEqual([])
      expect(await listLeftovers(ownRun)).toHaveLength(5)
    })
  },
)
