/**
 * Readiness and primary checks for Redis with Sentinel. It is ready when a failover would work: all Sentinels know each
 * other and report the same healthy primary, and all replicas follow it. During a partition, two servers may both claim
 * to be the primary.
 */
import type { Redis } from 'ioredis'
import type { Cluster, ClusterNode, System } from '../../../harness/index.ts'
import { findPrimaries } from '../../shared/health.ts'
import { readClock, SERVER_PORT } from '../../shared/redis.ts'
import { queryNode } from './connection.ts'
import { PRIMARY_NAME, SENTINEL_PORT } from './nodes.ts'

const READY_LIMIT_MS = 500
const ROLE_LIMIT_MS = 300

export const ready = async (cluster: Cluster, signal: AbortSignal): Promise<void> => {
  const limits = { limitMs: READY_LIMIT_MS, signal }
  const [views, roles] = await Promise.all([
    queryAll(withRole(cluster, 'sentinel'), (node) => queryNode(node, SENTINEL_PORT, limits, sentinelView)),
    queryAll(withRole(cluster, 'server'), (node) => queryNode(node, SERVER_PORT, limits, servingRole)),
  ])
  const reason = findUnreadyReason(views, roles)
  if (reason !== undefined) throw new Error(reason)
}

export const primaries = (cluster: Cluster, signal: AbortSignal): Promise<readonly string[]> => {
  const limits = { limitMs: ROLE_LIMIT_MS, signal }
  return findPrimaries(
    withRole(cluster, 'server'),
    async (node) => (await queryNode(node, SERVER_PORT, limits, role)).role === 'master',
  )
}

/** Reads a server's clock. Returns undefined for Sentinels, which do not report their time. */
export const wallTime: NonNullable<System['wallTime']> = async (node, _, signal) =>
  node.role === 'server' ? queryNode(node, SERVER_PORT, { limitMs: ROLE_LIMIT_MS, signal }, readClock) : undefined

/** What a Sentinel knows about the primary. */
export interface SentinelView {
  readonly address: string
  readonly flags: string
  readonly replicas: number
  readonly otherSentinels: number
}

/** A server's replication state, parsed from its reply to ROLE. */
export type ServerRole =
  | { readonly role: 'master'; readonly replicas: number }
  | { readonly role: 'slave'; readonly primary: string; readonly link: string }

/** A node's name and address, with its reply to a health query. */
export interface NodeReport<T> {
  readonly name: string
  readonly address: string
  readonly said: T
}

/** Returns the reason why the cluster is not ready, or undefined if it is ready. */
export const findUnreadyReason = (
  views: readonly NodeReport<SentinelView>[],
  roles: readonly NodeReport<ServerRole>[],
): string | undefined => {
  const { address } = views[0]!.said
  const replicas = roles.length - 1
  for (const { name, said } of views) {
    if (said.address !== address) return `${name} calls ${said.address} the primary, ${views[0]!.name} ${address}`
    if (said.flags !== 'master') return `${name} says of the primary: ${said.flags}`
    if (said.replicas !== replicas) return `${name} knows ${said.replicas} of ${replicas} replicas`
    if (said.otherSentinels !== views.length - 1)
      return `${name} knows ${said.otherSentinels} of ${views.length - 1} other Sentinels`
  }
  for (const { name, said, ...node } of roles) {
    if (node.address === address) {
      if (said.role !== 'master') return `${name} should be the primary and is a replica`
      if (said.replicas !== replicas) return `${name} has ${said.replicas} of ${replicas} replicas`
    } else {
      if (said.role !== 'slave') return `${name} should be a replica and is a primary`
      if (said.primary !== address) return `${name} follows ${said.primary}, not ${address}`
      if (said.link !== 'connected') return `${name}'s link to the primary: ${said.link}`
    }
  }
  return undefined
}

/** Parses the reply to SENTINEL MASTER: alternating names and values. */
export const parseSentinelView = (reply: readonly string[]): SentinelView => {
  const fields = new Map<string, string>()
  for (let i = 0; i + 1 < reply.length; i += 2) fields.set(reply[i]!, reply[i + 1]!)
  const field = (name: string): string => fields.get(name) ?? ''
  return {
    address: field('ip'),
    flags: field('flags'),
    replicas: Number(field('num-slaves')),
    otherSentinels: Number(field('num-other-sentinels')),
  }
}

/** Reads the answer to ROLE: `master, offset, [replicas]` or `slave, ip, port, link, offset`. */
export const parseRole = (reply: readonly unknown[]): ServerRole =>
  reply[0] === 'master'
    ? { role: 'master', replicas: (reply[2] as readonly unknown[]).length }
    : { role: 'slave', primary: String(reply[1]), link: String(reply[3]) }

const sentinelView = async (redis: Redis): Promise<SentinelView> =>
  parseSentinelView((await redis.call('SENTINEL', 'MASTER', PRIMARY_NAME)) as string[])

const role = async (redis: Redis): Promise<ServerRole> => parseRole((await redis.call('ROLE')) as unknown[])

/** Returns a server's role. @throws while the server is loading its data, because it then rejects PING */
const servingRole = async (redis: Redis): Promise<ServerRole> => {
  await redis.ping()
  return role(redis)
}

const withRole = ({ nodes }: Cluster, wanted: string): readonly ClusterNode[] =>
  nodes.filter((node) => node.role === wanted)

const queryAll = <T>(
  nodes: readonly ClusterNode[],
  question: (node: ClusterNode) => Promise<T>,
): Promise<readonly NodeReport<T>[]> =>
  Promise.all(
    nodes.map(async (node) => ({
      name: node.name,
      address: node.address,
      said: await question(node),
    })),
  )
