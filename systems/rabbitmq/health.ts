/**
 * Readiness and leader checks for RabbitMQ. It is ready when all nodes accept clients and know each other, and each
 * queue has one leader and all its replicas. The check creates the queue if it does not exist.
 */
import type { Cluster, ClusterNode, System } from '../../harness/index.ts'
import { createNodeQuery, findPrimaries, prefixErrorsWithNode, withConnection } from '../shared/health.ts'
import { RabbitConnection } from './connection.ts'
import { QUEUE_NAME, queryNode, type RabbitNodeState } from './control.ts'
import { QUEUE_TYPE_FILE } from './nodes.ts'

const READY_LIMIT_MS = 3000
const LEADER_LIMIT_MS = 500
/** The timeout for enabling feature flags. It is long because some flags migrate data. */
const FEATURES_LIMIT_MS = 60_000

const withClient = createNodeQuery((node) => RabbitConnection.open(node))

export const ready = async (cluster: Cluster, signal: AbortSignal): Promise<void> => {
  const limits = { limitMs: READY_LIMIT_MS, signal }
  const { nodes } = cluster
  const limit = AbortSignal.any([signal, AbortSignal.timeout(READY_LIMIT_MS)])
  const states: (RabbitNodeState & { readonly name: string })[] = []
  // Query nodes sequentially: this check runs often while the nodes are starting and need all the CPU.
  for (const node of nodes) {
    states.push({
      name: node.name,
      ...(await prefixErrorsWithNode(node, queryNode(node, 'state', limit))),
    })
    await withClient(node, limits, async () => {})
  }
  const reason = findUnreadyReason(states)
  if (reason !== undefined) throw new Error(reason)
  if (states[0]!.queues.some(({ name }) => name === QUEUE_NAME)) return
  await createQueue(cluster, nodes[0]!, limit)
  throw new Error('the queue was created just now')
}

/** Returns the leaders of the alphabetically first queue. That is a log partition, if there is one. */
export const primaries = (cluster: Cluster, signal: AbortSignal): Promise<readonly string[]> => {
  const limit = AbortSignal.any([signal, AbortSignal.timeout(LEADER_LIMIT_MS)])
  return findPrimaries(cluster.nodes, async (node) => {
    const { queues } = await queryNode(node, 'state', limit)
    return queues.toSorted((a, b) => (a.name < b.name ? -1 : 1))[0]?.role === 'leader'
  })
}

/** Enables all feature flags, which the next version requires before an upgrade. @throws if a node refuses */
export const enableFeatures = async ({ nodes }: Cluster): Promise<void> => {
  if (!(await queryNode(nodes[0]!, 'features', AbortSignal.timeout(FEATURES_LIMIT_MS))))
    throw new Error('RabbitMQ did not enable all features')
}

export const wallTime: NonNullable<System['wallTime']> = async (node, _, signal) => ({
  ms: await queryNode(node, 'time', signal),
  withinMs: 1,
})

/** Returns the reason why the cluster is not ready, or undefined if it is ready. */
export const findUnreadyReason = (
  states: readonly (RabbitNodeState & { readonly name: string })[],
): string | undefined => {
  for (const { name, connected, queues } of states) {
    if (connected !== states.length)
      return `${name} is connected to ${connected - 1} of ${states.length - 1} other nodes`
    const odd = queues.find(({ role }) => !['leader', 'follower', 'none'].includes(role))
    if (odd !== undefined) return `${name} is ${odd.role} in ${odd.name}`
  }
  for (const { name: queue } of states[0]!.queues) {
    const leaders = states.filter(({ queues }) => queues.some(({ name, role }) => name === queue && role === 'leader'))
    if (leaders.length !== 1) {
      const names = leaders.map(({ name }) => name).join(', ')
      return `leaders of ${queue}: ${names || 'none'}, expected one`
    }
  }
  return undefined
}

const createQueue = async (cluster: Cluster, node: ClusterNode, signal: AbortSignal): Promise<void> => {
  const type = (await cluster.exec(node.name, ['cat', QUEUE_TYPE_FILE])).trim()
  if (type === 'classic') await queryNode(node, 'mirror', signal)
  await withConnection(
    () => RabbitConnection.open(node),
    { limitMs: READY_LIMIT_MS, signal },
    ({ channel }) => channel.assertQueue(QUEUE_NAME, { durable: true, arguments: { 'x-queue-type': type } }),
  )
}
