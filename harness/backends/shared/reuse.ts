/**
 * Reuses a cluster for consecutive runs. If a run changes nothing but the system's data, the next run gets the same
 * containers with empty data folders, which saves several seconds.
 */
import { settleAll, succeeds } from '../../base/promises.ts'
import type { ClusterRequest, ClusterStarter, RunningCluster } from '../cluster.ts'

interface ReusableCluster {
  readonly key: string
  readonly cluster: RunningCluster
  readonly needs: ReadonlySet<string>
}

export class ReusedClusters implements ClusterStarter {
  private free: ReusableCluster[] = []

  constructor(private readonly starter: ClusterStarter) {}

  async up(request: ClusterRequest): Promise<RunningCluster> {
    const { systemName, nodes, options, version, image, hasAssertions } = request
    const key = JSON.stringify([
      systemName,
      nodes,
      options,
      version,
      image,
      hasAssertions,
      request.system.hasAllInDataFolder,
    ])
    const needs = new Set(Object.values(request.needs ?? {}).flat())
    const kept = this.free.find((one) => one.key === key && [...needs].every((n) => one.needs.has(n)))
    if (kept !== undefined) {
      this.free = this.free.filter((one) => one !== kept)
      if (await succeeds(kept.cluster.reset!())) return this.lend(kept)
      await kept.cluster.down()
    }
    // Remove the idle clusters first, because they would compete with the new one for CPU time.
    await this.close()
    return this.lend({ key, needs, cluster: await this.starter.up(request) })
  }

  /** Removes the idle clusters. */
  async close(): Promise<void> {
    const free = this.free
    this.free = []
    await settleAll(free.map(({ cluster }) => cluster.down()))
  }

  private lend(kept: ReusableCluster): RunningCluster {
    const { cluster } = kept
    if (cluster.reset === undefined) return cluster
    return {
      ...cluster,
      down: async () => {
        if (cluster.contact?.lost.aborted) await cluster.down()
        else this.free.push(kept)
      },
    }
  }
}
