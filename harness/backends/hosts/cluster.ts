/** A cluster of servers that already run. Each run uses its own namespace, because the servers hold other data too. */
import { createHash } from 'node:crypto'
import { milliseconds, realClock, sleep } from '../../base/clock.ts'
import { BrokenClient, EnvironmentError, messageOf, NotReady, UsageError } from '../../base/errors.ts'
import type { RunningHosts } from '../backend.ts'
import type { ClusterRequest, RunningCluster } from '../cluster.ts'

/** The timeout of the first readiness check, and the polling interval, in ms. */
const FIRST_ANSWER_MS = 10_000
const POLL_MS = 200

export const nameRunData = (runId: string): string =>
  `schism_${createHash('sha256').update(runId).digest('hex').slice(0, 12)}`

export const connectToHosts = async (
  { system, runId, progress }: ClusterRequest,
  { nodes: servers, removeData, tls: settings }: RunningHosts,
): Promise<RunningCluster> => {
  const tls =
    settings && (await new (await import('./tls.ts')).TlsGates(settings).open(servers.map((one) => one.endpoint(0))))
  const nodes = tls ? servers.map((one) => ({ ...one, endpoint: () => tls.find(one.endpoint(0)) })) : servers
  const clock = realClock()
  const namespace = nameRunData(runId)
  progress(`the data of this run has the name ${namespace}`)
  let wasReady = false
  const cluster: RunningCluster = {
    nodes,
    facts: { cluster: 'already running', namespace },
    uptimeMs: () => clock.now() / 1e6,
    sleep: (ms, signal) => sleep(clock, milliseconds(ms), signal),
    exec: () => Promise.reject(new EnvironmentError('schism runs no commands on your hosts')),
    primaries: async () => (await system.primaries?.(cluster, new AbortController().signal)) ?? [],
    awaitReady: async (deadlineMs, signal) => {
      const deadline = cluster.uptimeMs() + (wasReady ? deadlineMs : FIRST_ANSWER_MS)
      for (; !signal.aborted; await cluster.sleep(POLL_MS, signal))
        try {
          await (tls ? tls.explain(() => system.ready(cluster, signal)) : system.ready(cluster, signal))
          wasReady = true
          return
        } catch (error) {
          const reason = messageOf(error)
          if (error instanceof BrokenClient) throw error
          if (error instanceof UsageError) throw new EnvironmentError(`not ready: ${reason}`)
          if (cluster.uptimeMs() > deadline) throw new NotReady(`not ready: ${reason}`, reason)
        }
    },
    saveLogs: async () => {},
    down: async () => {
      for (const node of nodes)
        await removeData(cluster, node).catch((error: unknown) => {
          if (wasReady) progress(`${node.name}: cannot remove ${namespace}: ${messageOf(error)}`)
        })
      tls?.close()
    },
  }
  return cluster
}
