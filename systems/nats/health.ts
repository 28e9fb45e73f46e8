/**
 * Readiness and leader checks for NATS. It is ready when:
 * - all servers are healthy and agree on the cluster's leader;
 * - every server that has the stream is in the stream's Raft group;
 * - a majority of the stream's servers agree on the stream's leader (after a full restart, one server of 2.9 may report
 *   an old leader forever);
 * - that leader considers itself the leader;
 * - every replica is up to date, according to the leader or to its own messages.
 *
 * If no server has the stream, the check creates it. So a run continues after a power failure destroys the stream, and
 * its final reads show the loss.
 */
import type { Cluster, ClusterNode, System } from '../../harness/index.ts'
import { findPrimaries, prefixErrorsWithNode, withConnection } from '../shared/health.ts'
import { NatsServerConnection } from './connection.ts'
import { MONITOR_PORT } from './nodes.ts'
import { createStream, STREAM_NAME, STREAM_REPLICAS } from './stream.ts'

const READY_LIMIT_MS = 1000
const LEADER_LIMIT_MS = 300

export const ready = async ({ nodes }: Cluster, signal: AbortSignal): Promise<void> => {
  const limit = AbortSignal.any([signal, AbortSignal.timeout(READY_LIMIT_MS)])
  const states = await Promise.all(
    nodes.map(async (node) => {
      // Exclude consumers from the health check, because in NATS 2.9 a consumer may stay unhealthy forever after a
      // partition.
      await fetchMonitor(node, '/healthz?js-server-only=true', limit)
      return { name: node.name, state: await fetchState(node, limit) }
    }),
  )
  const clusterReason = findClusterUnreadyReason(states)
  if (clusterReason !== undefined) throw new Error(clusterReason)
  if (states.every(({ state }) => findStream(state) === undefined)) {
    const limits = { limitMs: READY_LIMIT_MS, signal }
    await withConnection(() => NatsServerConnection.open(nodes[0]!), limits, createStream)
  }
  const streamReason = findStreamUnreadyReason(states)
  if (streamReason !== undefined) throw new Error(streamReason)
}

export const primaries = ({ nodes }: Cluster, signal: AbortSignal): Promise<readonly string[]> => {
  const limit = AbortSignal.any([signal, AbortSignal.timeout(LEADER_LIMIT_MS)])
  return findPrimaries(nodes, async (node) => leadsStream({ name: node.name, state: await fetchState(node, limit) }))
}

/** The fields of a server's /jsz response that the health checks use. */
export interface JetStreamState {
  readonly meta_cluster?: { readonly leader?: string; readonly cluster_size?: number }
  readonly account_details?: readonly { readonly stream_detail?: readonly StreamState[] }[]
}

interface StreamState {
  readonly name: string
  readonly state?: { readonly last_seq: number }
  readonly cluster?: {
    readonly leader?: string
    readonly replicas?: readonly {
      readonly name: string
      readonly current: boolean
      readonly offline?: boolean
    }[]
  }
}

/** A server's name and reported state. */
export interface ServerReport {
  readonly name: string
  readonly state: JetStreamState
}

/** Returns the reason why the cluster is not ready, or undefined if it is ready. */
export const findClusterUnreadyReason = (states: readonly ServerReport[]): string | undefined => {
  const [first] = states
  // Check the cluster size only before the stream exists. After a full restart, NATS 2.9 may report a wrong size
  // forever.
  const isNew = states.every(({ state }) => findStream(state) === undefined)
  for (const { name, state } of states) {
    const { leader, cluster_size: size } = state.meta_cluster ?? {}
    if (leader === undefined) return `${name} knows no leader of the cluster`
    if (leader !== first!.state.meta_cluster?.leader)
      return `${name} and ${first!.name} name different leaders of the cluster`
    if (isNew && size !== states.length) return `${name} knows ${size} of ${states.length} servers`
  }
  return undefined
}

/** Returns the reason why the stream is not ready, or undefined if it is ready. */
export const findStreamUnreadyReason = (states: readonly ServerReport[]): string | undefined => {
  const views = states.flatMap(({ name, state }) => {
    const stream = findStream(state)
    return stream === undefined ? [] : [{ ...stream.cluster, name, lastSequence: stream.state?.last_seq }]
  })
  if (views.length !== STREAM_REPLICAS) return `${views.length} of ${STREAM_REPLICAS} servers have the stream`
  const detached = states.find(isDetached)
  if (detached !== undefined) return `${detached.name} has the stream's files, but has not joined its Raft group`
  const votes = (one: string): number => views.filter(({ leader }) => leader === one).length
  const leading = views.find(({ name, leader }) => leader === name && 2 * votes(name) > STREAM_REPLICAS)
  if (leading === undefined)
    return `no leader of the stream: ${views.map(({ name, leader = 'nobody' }) => `${name} names ${leader}`).join(', ')}`
  const { name: leader, replicas = [], lastSequence = Number.POSITIVE_INFINITY } = leading
  // After a full restart, the leader of 2.10 may never hear from a replica that follows it and stores every message.
  const followers = views.filter((view) => view.leader === leader)
  const hasAllMessages = (name: string): boolean =>
    followers.some((view) => view.name === name && view.lastSequence === lastSequence)
  const current = replicas.filter(({ name, current, offline }) => offline !== true && (current || hasAllMessages(name)))
  return current.length === STREAM_REPLICAS - 1
    ? undefined
    : `${leader} finds ${current.length} of ${STREAM_REPLICAS - 1} replicas up to date`
}

/**
 * Whether a server holds the stream outside its Raft group. It then reports itself as a leader without replicas. That
 * is normal just after a start, but a killed server of 2.9.10 may stay so forever, and never receives another message.
 */
const isDetached = ({ name, state }: ServerReport): boolean => {
  const { leader, replicas = [] } = findStream(state)?.cluster ?? {}
  return leader === name && replicas.length === 0
}

/** Whether a server considers itself the leader of the stream's Raft group. */
export const leadsStream = (report: ServerReport): boolean =>
  findStream(report.state)?.cluster?.leader === report.name && !isDetached(report)

const findStream = (state: JetStreamState): StreamState | undefined =>
  state.account_details?.flatMap(({ stream_detail: streams = [] }) => streams).find(({ name }) => name === STREAM_NAME)

export const wallTime: NonNullable<System['wallTime']> = async (node, _, signal) => {
  const { now } = JSON.parse(await fetchMonitor(node, '/varz', signal)) as { readonly now: string }
  return { ms: Date.parse(now), withinMs: 1 }
}

const fetchState = async (node: ClusterNode, limit: AbortSignal): Promise<JetStreamState> =>
  JSON.parse(await fetchMonitor(node, '/jsz?accounts=true&streams=true', limit)) as JetStreamState

/** Fetches a path from a server's monitoring port. Errors are prefixed with the server's name. */
const fetchMonitor = (node: ClusterNode, path: string, limit: AbortSignal): Promise<string> => {
  const { host, port } = node.endpoint(MONITOR_PORT)
  const answer = async (): Promise<string> => {
    const response = await fetch(`http://${host}:${port}${path}`, { signal: limit }).catch(
      // The message of `fetch` says only that it failed; the reason is in the cause.
      (error: Error) => Promise.reject(error.cause ?? error),
    )
    const text = await response.text()
    if (!response.ok) throw new Error(`${path} says ${response.status}: ${text.trim()}`)
    return text
  }
  return prefixErrorsWithNode(node, answer())
}
