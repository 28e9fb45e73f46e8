/**
 * An etcd cluster in one file. It runs in containers, and unchanged on your own machines:
 *
 *   npx schism test ./etcd.ts --faults partition --option reads=serializable
 *   npx schism test ./etcd.ts --faults partition --option reads=serializable --hosts a,b,c --ports 2379,2380
 */

import {
  type Client,
  type ClusterNode,
  DefiniteError,
  defineSystem,
  type ReadWriteCall,
} from 'schism'

interface Reply {
  readonly header: { readonly member_id: string }
  readonly leader?: string
  readonly kvs?: readonly { readonly value: string }[]
}

const ask = async (
  node: ClusterNode,
  path: string,
  request: object,
  signal: AbortSignal,
): Promise<Reply> => {
  const { host, port } = node.endpoint(2379)
  const body = JSON.stringify(request)
  const answer = await fetch(`http://${host}:${port}/v3/${path}`, {
    method: 'POST',
    body,
    signal,
  }).catch((error) => {
    throw error.cause?.code === 'ECONNREFUSED' ? new DefiniteError('connection refused') : error
  })
  if (!answer.ok) throw new Error(await answer.text())
  return (await answer.json()) as Reply
}

const open = (node: ClusterNode, serializable: boolean): Client<ReadWriteCall> => ({
  async invoke({ f, key, value }, signal) {
    const name = btoa(`register/${key}`)
    if (f === 'write')
      return ask(node, 'kv/put', { key: name, value: btoa(`${value}`) }, signal).then(() => value)
    const { kvs } = await ask(node, 'kv/range', { key: name, serializable }, signal)
    return kvs ? Number(atob(kvs[0]!.value)) : null
  },
  close: async () => {},
})

export default defineSystem({
  summary: 'etcd with reads and writes',
  // Containers get etcd from this image. Hosts must have it installed.
  image: { packages: ['etcd-server'] },
  version: '3.4',
  sizes: { default: 3, allowed: [3, 5] },
  options: {
    reads: {
      type: 'choice',
      summary: 'serializable reads do not ask the other members',
      choices: ['linearizable', 'serializable'],
      default: 'linearizable',
    },
  },
  members: (nodes) =>
    Array.from({ length: nodes }, (_, n) => ({ name: `n${n + 1}`, role: 'server', serves: true })),
  spec: ({ name, address }, peers) => ({
    argv: [
      'etcd',
      `--name=${name}`,
      '--data-dir=/data/etcd',
      '--listen-client-urls=http://0.0.0.0:2379',
      `--advertise-client-urls=http://${address}:2379`,
      '--listen-peer-urls=http://0.0.0.0:2380',
      `--initial-advertise-peer-urls=http://${address}:2380`,
      `--initial-cluster=${peers.map((peer) => `${peer.name}=http://${peer.address}:2380`).join()}`,
    ],
    dataFolder: '/data',
  }),
  ready: async ({ nodes }, signal) => {
    for (const node of nodes) await ask(node, 'kv/range', { key: btoa('ready') }, signal)
  },
  primaries: async ({ nodes }, signal) => {
    const states = await Promise.all(
      nodes.map((node) => ask(node, 'maintenance/status', {}, signal).catch(() => undefined)),
    )
    return nodes
      .filter((_, n) => states[n] && states[n].leader === states[n].header.member_id)
      .map(({ name }) => name)
  },
  clients: {
    'read-write': async ({ node, options }) => open(node, options.reads === 'serializable'),
  },
  claims: () => ({
    'read-write': { model: 'linearizable', says: 'what many users expect of every read' },
  }),
})
