/**
 * Readiness and primary checks for Redis Cluster. It is ready when all servers reach each other and agree on the
 * primary of every slot, and all replicas are connected to their primaries.
 */
import type { Redis } from 'ioredis'
import type { Cluster, System } from '../../../harness/index.ts'
import { findPrimaries } from '../../shared/health.ts'
import { readClock, SERVER_PORT } from '../../shared/redis.ts'
import { queryNode } from '../redis-sentinel/connection.ts'
import { parseRole } from '../redis-sentinel/health.ts'

const READY_LIMIT_MS = 500
const ROLE_LIMIT_MS = 300

export const ready = async ({ nodes }: Cluster, signal: AbortSignal): Promise<void> => {
  const limits = { limitMs: READY_LIMIT_MS, signal }
  const views = await Promise.all(
    nodes.map((node) =>
      queryNode(node, SERVER_PORT, limits, async (redis) => {
        const reason = findUnreadyReason(await readClusterNodes(redis), nodes.length)
        if (reason !== undefined) throw new Error(reason)
        const role = parseRole((await redis.call('ROLE')) as unknown[])
        if (role.role === 'slave' && role.link !== 'connected') throw new Error(`its link to the primary: ${role.link}`)
        // This read fails while the server is loading its data or considers the cluster down.
        await redis.get('ready').catch((error: Error) => {
          if (!error.message.startsWith('MOVED')) throw error
        })
        return serializeSlotOwners(await readClusterNodes(redis))
      }),
    ),
  )
  const other = views.findIndex((view) => view !== views[0])
  if (other !== -1) throw new Error(`${nodes[0]!.name} and ${nodes[other]!.name} name different primaries`)
}

/**
 * Returns the primary of the first shard (possibly two during a partition). The other shards' primaries are left out,
 * so that a fault that targets the primary leaves a majority of primaries to elect a replacement.
 */
export const primaries: NonNullable<System['primaries']> = ({ nodes }, signal) =>
  findPrimaries(nodes, (node) =>
    queryNode(node, SERVER_PORT, { limitMs: ROLE_LIMIT_MS, signal }, async (redis) => {
      const own = (await readClusterNodes(redis)).find(({ flags }) => flags.includes('myself'))
      return own?.slots.some((range) => /^0(-|$)/.test(range)) === true
    }),
  )

export const wallTime: NonNullable<System['wallTime']> = (node, _, signal) =>
  queryNode(node, SERVER_PORT, { limitMs: ROLE_LIMIT_MS, signal }, readClock)

/** One line of CLUSTER NODES. */
interface ClusterNodeEntry {
  readonly id: string
  readonly flags: readonly string[]
  readonly link: string
  /** The hash slots that the node owns, as numbers or ranges such as `0-5460`. */
  readonly slots: readonly string[]
}

export const parseClusterNodes = (text: string): readonly ClusterNodeEntry[] =>
  text
    .trim()
    .split('\n')
    .map((line) => {
      const [id = '', , flags = '', , , , , link = '', ...slots] = line.split(' ')
      return { id, flags: flags.split(','), link, slots }
    })

/**
 * Checks a server's CLUSTER NODES output. Returns the reason why the server is not ready, or undefined if it is ready.
 */
export const findUnreadyReason = (list: readonly ClusterNodeEntry[], expected: number): string | undefined => {
  if (list.length !== expected) return `knows ${list.length} of ${expected} servers`
  const lost = list.filter(
    ({ flags, link }) =>
      !(link === 'connected' || flags.includes('myself')) ||
      flags.some((flag) => ['fail', 'fail?', 'handshake', 'noaddr'].includes(flag)),
  )
  return lost.length === 0 ? undefined : `does not reach ${lost.length} other servers`
}

/** Serializes the slot assignment canonically, so that the servers' views can be compared. */
const serializeSlotOwners = (list: readonly ClusterNodeEntry[]): string =>
  list
    .flatMap(({ id, slots }) => (slots.length === 0 ? [] : [[id, ...slots].join(' ')]))
    .toSorted()
    .join()

const readClusterNodes = async (redis: Redis): Promise<readonly ClusterNodeEntry[]> =>
  parseClusterNodes((await redis.cluster('NODES')) as string)
