/** etcd, as a Jepsen suite would describe it: its `db`, its clients, its members and its administration. */
import {
  type Client,
  type ClusterNode,
  DefiniteError,
  defineSystem,
  type ListAppendCall,
  type Peer,
} from 'schism'
import type { VersionedCall } from './versioned.ts'

/** Calls etcd's JSON gateway. An error other than DefiniteError leaves the outcome open. */
const ask = async (node: ClusterNode, path: string, body: object, signal: AbortSignal) => {
  const { host, port } = node.endpoint(2379)
  const answer = await fetch(`http://${host}:${port}/v3/${path}`, {
    method: 'POST',
    body: JSON.stringify(body),
    signal,
  })
  if (!answer.ok) throw new Error(await answer.text())
  return JSON.parse(await answer.text())
}

const peerUrl = ({ address }: Peer): string => `http://${address}:2380`
const formatCluster = (peers: readonly Peer[]): string =>
  peers.map((peer) => `${peer.name}=${peerUrl(peer)}`).join()

/** The nodes that `via` knows as members. One that has not started yet has no name there. */
const listMembers = async (
  via: ClusterNode,
  nodes: readonly ClusterNode[],
  signal: AbortSignal,
) => {
  const listed: { ID: string; name?: string; peerURLs: string[] }[] = (
    await ask(via, 'cluster/member/list', {}, signal)
  ).members
  return nodes.flatMap((node) =>
    listed
      .filter(({ peerURLs }) => peerURLs.includes(peerUrl(node)))
      .map(({ ID, name }) => ({ node, ID, hasStarted: !!name })),
  )
}

const openVersioned = (node: ClusterNode, serializable: boolean): Client<VersionedCall> => ({
  async invoke(call, signal) {
    const key = btoa(`register/${call.key}`)
    if (call.f === 'read') {
      const [found] = (await ask(node, 'kv/range', { key, serializable }, signal)).kvs ?? []
      return found ? [Number(found.version), Number(atob(found.value))] : [0, null]
    }
    const { prev_kv } = await ask(
      node,
      'kv/put',
      { key, value: btoa(`${call.value[1]}`), prev_kv: true },
      signal,
    )
    return [Number(prev_kv?.version ?? 0) + 1, call.value[1]]
  },
  close: async () => {},
})

/** Reads the lists of a transaction, and commits it only if none of them has changed since. */
const openLists = (node: ClusterNode): Client<ListAppendCall> => ({
  async invoke({ value: steps }, signal) {
    const lists = new Map<string, { list: number[]; mod_revision: string }>()
    const done: ListAppendCall['value'][number][] = []
    for (const step of steps) {
      const key = btoa(`list/${step[1]}`)
      if (!lists.has(key)) {
        const [found] = (await ask(node, 'kv/range', { key }, signal)).kvs ?? []
        lists.set(key, {
          list: found ? JSON.parse(atob(found.value)) : [],
          mod_revision: found?.mod_revision ?? '0',
        })
      }
      const { list } = lists.get(key)!
      if (step[0] === 'append') list.push(step[2])
      done.push(step[0] === 'append' ? step : ['r', step[1], [...list]])
    }
    const compare = [...lists].map(([key, { mod_revision }]) => ({
      key,
      target: 'MOD',
      mod_revision,
    }))
    const success = [...lists].map(([key, { list }]) => ({
      request_put: { key, value: btoa(JSON.stringify(list)) },
    }))
    if (!(await ask(node, 'kv/txn', { compare, success }, signal)).succeeded)
      throw new DefiniteError('conflict')
    return done
  },
  close: async () => {},
})

export default defineSystem({
  summary: 'etcd, ported from a Jepsen suite',
  image: { packages: ['etcd-server'] },
  version: '3.4',
  sizes: { default: 3, allowed: [3, 5] },
  options: {
    reads: {
      type: 'choice',
      summary: 'kind of reads',
      choices: ['linearizable', 'serializable'],
      default: 'linearizable',
    },
  },
  members: (length) =>
    Array.from({ length }, (_, n) => ({ name: `n${n + 1}`, role: 'server', serves: true })),
  spec: (node, peers) => ({
    argv: ['bash', '-ac', '. /etcd.env; exec etcd'],
    files: { '/etcd.env': `ETCD_INITIAL_CLUSTER=${formatCluster(peers)}` },
    env: {
      ETCD_NAME: node.name,
      ETCD_DATA_DIR: '/data/etcd',
      ETCD_LISTEN_PEER_URLS: 'http://0.0.0.0:2380',
      ETCD_INITIAL_ADVERTISE_PEER_URLS: peerUrl(node),
      ETCD_LISTEN_CLIENT_URLS: 'http://0.0.0.0:2379',
      ETCD_ADVERTISE_CLIENT_URLS: `http://${node.address}:2379`,
    },
    dataFolder: '/data',
  }),
  async ready({ nodes }, signal) {
    for (const node of nodes) await ask(node, 'kv/range', { key: btoa('ready') }, signal)
  },
  async primaries({ nodes }, signal) {
    const states = await Promise.all(
      nodes.map((node) => ask(node, 'maintenance/status', {}, signal).catch(() => {})),
    )
    return nodes
      .filter((_, n) => states[n] && states[n].leader === states[n].header.member_id)
      .map(({ name }) => name)
  },
  membership: {
    async view(via, nodes, signal) {
      const listed = await listMembers(via, nodes, signal)
      return {
        members: listed.filter(({ hasStarted }) => hasStarted).map(({ node }) => node.name),
        pending: listed.filter(({ hasStarted }) => !hasStarted).map(({ node }) => node.name),
      }
    },
    add: (via, node, signal) =>
      ask(via, 'cluster/member/add', { peerURLs: [peerUrl(node)] }, signal),
    async remove(via, node, signal) {
      for (const { ID } of await listMembers(via, [node], signal))
        await ask(via, 'cluster/member/remove', { ID }, signal)
    },
    async joining(via, _, nodes, signal) {
      const peers = (await listMembers(via, nodes, signal)).map(({ node }) => node)
      return {
        '/etcd.env': `ETCD_INITIAL_CLUSTER_STATE=existing ETCD_INITIAL_CLUSTER=${formatCluster(peers)}`,
      }
    },
  },
  commands: {
    async compact(node, _, signal) {
      const { header } = await ask(node, 'maintenance/status', {}, signal)
      await ask(node, 'kv/compaction', { revision: header.revision, physical: true }, signal)
    },
    defrag: (node, _, signal) => ask(node, 'maintenance/defragment', {}, signal),
  },
  // A removed member stops by itself.
  stopsAfter: 'membership',
  logs: { failOn: [/data corruption|tocommit.* is out of range/] },
  clients: {
    versioned: async ({ node, options }) => openVersioned(node, options.reads === 'serializable'),
    'list-append': async ({ node }) => openLists(node),
  },
  claims: () => ({
    versioned: { model: 'linearizable', says: 'every call takes effect at one moment' },
    'list-append': { model: 'strict-serializable', says: 'so does every transaction' },
  }),
})
