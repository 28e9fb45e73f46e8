/**
 * Readiness and leader checks for ZooKeeper. It is ready when one server leads, all others follow, and each accepts a
 * session, a write and a `sync`. The write creates the parents of all znodes. The `srvr` command reports a server's
 * role; during a partition, two servers may both claim to be the leader.
 *
 * Finally, the check flushes the data to disk. ZooKeeper does not flush its snapshots, and a server that loses its
 * first snapshot in a power failure refuses to start ("No snapshot found, but there are log entries"). The operating
 * system would flush it within half a minute, but tests should not depend on that.
 */
import { connect } from 'node:net'
import type { Cluster, ClusterNode, System } from '../../harness/index.ts'
import { findPrimaries, prefixErrorsWithNode, withConnection } from '../shared/health.ts'
import { DATA_FOLDER } from '../shared/nodes.ts'
import { parentPaths } from './clients.ts'
import { CLIENT_PORT } from './nodes.ts'
import { ZooKeeperSession } from './session.ts'
import { createZnode, ignoreError, NO_NODE, NODE_EXISTS, setData, sync } from './tree.ts'

/** The znode that is written to learn the leader's time. */
const TIME_PATH = '/time'
const TIME_LIMIT_MS = 2000

/** Reads the leader's clock from the timestamp of a write. Undefined for followers, which do not expose theirs. */
export const wallTime: NonNullable<System['wallTime']> = async (node, _, signal) => {
  if ((await readMode(node, signal)) !== 'leader') return undefined
  const ms = await withConnection(
    () => ZooKeeperSession.open(node),
    { limitMs: TIME_LIMIT_MS, signal },
    async (session) => {
      const written = await ignoreError(NO_NODE, setData(session, TIME_PATH, ''))
      if (written !== undefined) return written
      await createZnode(session, TIME_PATH, '')
      return setData(session, TIME_PATH, '')
    },
  )
  return { ms, withinMs: 1 }
}

const READY_LIMIT_MS = 1000
const MODE_LIMIT_MS = 300

export const ready = async (cluster: Cluster, signal: AbortSignal): Promise<void> => {
  const { nodes } = cluster
  const limit = AbortSignal.any([signal, AbortSignal.timeout(READY_LIMIT_MS)])
  const modes = await Promise.all(nodes.map((node) => prefixErrorsWithNode(node, readMode(node, limit))))
  const reason = findUnreadyReason(nodes.map(({ name }, index) => ({ name, mode: modes[index] })))
  if (reason !== undefined) throw new Error(reason)
  await Promise.all(nodes.map((node) => prefixErrorsWithNode(node, checkServing(node, signal))))
  await Promise.all(nodes.map(({ name }) => cluster.exec(name, ['sync', '-f', DATA_FOLDER])))
}

export const primaries = ({ nodes }: Cluster, signal: AbortSignal): Promise<readonly string[]> => {
  const limit = AbortSignal.any([signal, AbortSignal.timeout(MODE_LIMIT_MS)])
  return findPrimaries(nodes, async (node) => (await readMode(node, limit)) === 'leader')
}

/**
 * Returns the reason why the ensemble is not ready, or undefined if it is ready. A server that is not serving has no
 * `mode`.
 */
export const findUnreadyReason = (
  servers: readonly { readonly name: string; readonly mode: string | undefined }[],
): string | undefined => {
  const idle = servers.find(({ mode }) => mode === undefined)
  if (idle !== undefined) return `${idle.name} neither leads nor follows`
  const leaders = servers.filter(({ mode }) => mode === 'leader').map(({ name }) => name)
  if (leaders.length !== 1) return `${leaders.join(', ') || 'nobody'} leads`
  const other = servers.find(({ mode }) => mode !== 'leader' && mode !== 'follower')
  return other === undefined ? undefined : `the mode of ${other.name} is ${other.mode}`
}

/** The mode in the answer to `srvr`; undefined while the server does not serve. */
export const parseMode = (answer: string): string | undefined => /^Mode: (\w+)$/m.exec(answer)?.[1]

const readMode = async (node: ClusterNode, limit: AbortSignal): Promise<string | undefined> =>
  parseMode(await askState(node, limit))

/** Sends `srvr` and returns what the server answers before it closes the connection. */
const askState = (node: ClusterNode, limit: AbortSignal): Promise<string> =>
  new Promise((resolve, reject) => {
    const socket = connect({ ...node.endpoint(CLIENT_PORT), signal: limit })
    const chunks: Buffer[] = []
    socket.on('data', (chunk: Buffer) => chunks.push(chunk))
    socket.on('error', reject)
    socket.on('close', () => resolve(Buffer.concat(chunks).toString()))
    socket.write('srvr')
  })

const checkServing = (node: ClusterNode, signal: AbortSignal): Promise<void> =>
  withConnection(
    () => ZooKeeperSession.open(node),
    { limitMs: READY_LIMIT_MS, signal },
    async (session) => {
      for (const parent of parentPaths) await ignoreError(NODE_EXISTS, createZnode(session, parent, ''))
      await sync(session, '/')
    },
  )
