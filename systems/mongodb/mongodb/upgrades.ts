/**
 * Upgrades of a replica set. A release starts only on data whose feature compatibility version is its own or the one
 * before.
 */
import type { Cluster, Upgrades } from '../../../harness/index.ts'
import { withConnection } from '../../shared/health.ts'
import { builtInAccess, findServer } from '../connection.ts'
import { SET_UP_MS } from '../health.ts'
import { getMajorVersion } from '../nodes.ts'

/** Another fault may keep the nodes from electing a primary for a while. */
const DEADLINE_MS = 60_000
const PAUSE_MS = 500

const enableFeatures = ({ nodes }: Cluster): Promise<void> =>
  withConnection(
    () => findServer(nodes, 'primary', builtInAccess),
    { limitMs: SET_UP_MS },
    async (connection) => {
      const { version } = await connection.run<{ version: string }>({ buildInfo: 1 })
      await connection.run({
        setFeatureCompatibilityVersion: version.split('.', 2).join('.'),
        ...(getMajorVersion(version) >= 7 && { confirm: true }),
      })
    },
  )

export const upgrades: Upgrades = {
  // No release may be skipped, and conda-forge lacks 4.4, so there is no path from 4.2.
  steps: ['6.0.16', '7.0.34', '8.0.23', '8.3.7'],
  async finish(cluster) {
    const deadline = cluster.uptimeMs() + DEADLINE_MS
    for (;;)
      try {
        return await enableFeatures(cluster)
      } catch (error) {
        if (cluster.uptimeMs() > deadline) throw error
        await cluster.sleep(PAUSE_MS)
      }
  },
}
