/**
 * How a replica set adds and removes members: the primary gets a new configuration that differs by one member. Since
 * 5.0, a new member is marked `newlyAdded` and has no vote until it has copied the data.
 */
import type { ClusterNode, MemberList, MembershipProtocol } from '../../../harness/index.ts'
import { type Connection, queryServer } from '../connection.ts'
import { hostOf } from '../nodes.ts'

const LIMIT_MS = 900
/** Above the ids of the first members. The configuration's version is added to it, so that no id is used twice. */
const FIRST_ADDED_ID = 10
/** How long a primary that is about to be removed does not stand for election. */
const STEP_DOWN_S = 10

interface ReplicaSetMember {
  readonly _id: number
  readonly host: string
  readonly newlyAdded?: boolean
}

interface Configuration {
  readonly version: number
  readonly members: readonly ReplicaSetMember[]
}

export const toMemberList = (
  listed: readonly ReplicaSetMember[],
  nodes: readonly Pick<ClusterNode, 'name' | 'address'>[],
): MemberList => {
  const known = nodes.flatMap((node) => {
    const member = listed.find(({ host }) => host === hostOf(node))
    return member === undefined ? [] : [{ ...member, name: node.name }]
  })
  return {
    members: known.filter(({ newlyAdded }) => !newlyAdded).map(({ name }) => name),
    pending: known.filter(({ newlyAdded }) => newlyAdded).map(({ name }) => name),
    identities: Object.fromEntries(known.map(({ name, _id }) => [name, String(_id)])),
  }
}

/** Makes `node` a member or not. Only the primary accepts this. */
const reconfigure = async (connection: Connection, node: ClusterNode, isMember: boolean): Promise<void> => {
  const { config } = await connection.run<{ config: Configuration }>({ replSetGetConfig: 1 })
  const host = hostOf(node)
  const others = config.members.filter((member) => member.host !== host)
  const wasMember = others.length < config.members.length
  if (wasMember === isMember) return
  const members = isMember ? [...others, { _id: FIRST_ADDED_ID + config.version, host }] : others
  await connection.run({ replSetReconfig: { ...config, members, version: config.version + 1 } })
}

export const membership: MembershipProtocol = {
  view: (via, nodes, signal) =>
    queryServer(via, { limitMs: LIMIT_MS, signal }, async ({ client }) => {
      // `replSetGetConfig` hides `newlyAdded`, so this reads the stored configuration.
      const stored = await client.db('local').collection('system.replset').findOne({}, {})
      return toMemberList((stored as Configuration | null)?.members ?? [], nodes)
    }),
  add: (via, node, signal) =>
    queryServer(via, { limitMs: LIMIT_MS, signal }, (connection) => reconfigure(connection, node, true)),
  remove: (via, node, signal) =>
    queryServer(via, { limitMs: LIMIT_MS, signal }, async (connection) => {
      const { primary } = await connection.run<{ primary?: string }>({ isMaster: 1 })
      if (primary !== hostOf(node)) return reconfigure(connection, node, false)
      // A primary cannot remove itself. The request is repeated, and then reaches its successor.
      await queryServer(node, { limitMs: LIMIT_MS, signal }, (leaving) =>
        leaving.run({ replSetStepDown: STEP_DOWN_S, secondaryCatchUpPeriodSecs: 1 }),
      )
      throw new Error(`${node.name} was the primary, and has only stepped down`)
    }),
}
