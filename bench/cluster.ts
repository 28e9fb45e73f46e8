/** A cluster of containers for a benchmark, with the system's default options. */
import type { RunningCluster } from '../harness/backends/cluster.ts'
import { dockerCluster } from '../harness/backends/docker/docker.ts'
import type { Ability } from '../harness/plugin/capabilities/abilities.ts'
import type { System } from '../harness/plugin/system.ts'

export const neverAbortedSignal: AbortSignal = new AbortController().signal

/**
 * Starts a cluster, runs `work` once it is ready, and removes it. `needs` lists the abilities that each fault requires.
 */
export const withCluster = async (
  systemName: string,
  system: System,
  nodes: number,
  needs: Readonly<Record<string, readonly Ability[]>>,
  work: (cluster: RunningCluster) => Promise<void>,
): Promise<void> => {
  const cluster = await dockerCluster.up({
    runId: `bench-${process.pid}`,
    systemName,
    system,
    nodes,
    needs,
    signal: neverAbortedSignal,
    options: Object.fromEntries(Object.entries(system.options).map(([name, option]) => [name, option.default])),
    progress: (line) => console.error(line),
  })
  try {
    await cluster.awaitReady(120_000, neverAbortedSignal)
    await work(cluster)
  } finally {
    await cluster.down()
  }
}
