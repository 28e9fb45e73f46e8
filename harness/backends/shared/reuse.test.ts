import { expect, test } from 'vitest'
import type { Ability } from '../../plugin/capabilities/abilities.ts'
import type { ClusterRequest, RunningCluster } from '../cluster.ts'
import { ReusedClusters } from './reuse.ts'

/** A fake cluster provider that numbers its clusters, and records what happens to each. */
const createFakeClusters = (reset?: () => Promise<void>) => {
  const events: string[] = []
  let started = 0
  const clusters = new ReusedClusters({
    up: async () => {
      const name = `cluster ${++started}`
      events.push(`${name} up`)
      const down = async (): Promise<void> => void events.push(`${name} down`)
      const again = async (): Promise<void> => {
        events.push(`${name} reset`)
        await reset?.()
      }
      return { down, reset: again } as unknown as RunningCluster
    },
  })
  const play = async (nodes: number, ...needs: readonly Ability[]): Promise<void> => {
    const request = { systemName: 'kv', system: {}, nodes, options: {}, needs: { fault: needs } }
    await (await clusters.up(request as unknown as ClusterRequest)).down()
  }
  return { events, clusters, play }
}

test('the next run reuses the containers if it has the same size and needs no new abilities', async () => {
  const { events, clusters, play } = createFakeClusters()
  await play(3, 'partition', 'clock')
  await play(3, 'clock')
  await play(3, 'volume')
  await play(5)
  await clusters.close()
  expect(events).toEqual([
    'cluster 1 up',
    'cluster 1 reset',
    'cluster 1 down',
    'cluster 2 up',
    'cluster 2 down',
    'cluster 3 up',
    'cluster 3 down',
  ])
})

test('containers that cannot be reset are replaced', async () => {
  const { events, play } = createFakeClusters(() => Promise.reject(new Error('a node does not end')))
  await play(3)
  await play(3)
  expect(events).toEqual(['cluster 1 up', 'cluster 1 reset', 'cluster 1 down', 'cluster 2 up'])
})
