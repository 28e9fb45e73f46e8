/** Three Antietcd servers that sync every change and serve no stale reads. */
import { type ClusterNode, DefiniteError, defineSystem } from 'schism'

const txn = async (
  node: ClusterNode,
  signal: AbortSignal,
  request: object,
  compare: object[] = [],
) => {
  const { host, port } = node.endpoint(2379)
  const answer = await fetch(`http://${host}:${port}/v3/kv/txn`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ compare, success: [request] }),
    signal,
  })
  if (!answer.ok) throw new Error(`${answer.status} ${await answer.text()}`)
  const result = JSON.parse(await answer.text())
  if (result.error) throw new Error(result.error)
  if (result.succeeded === false) throw new DefiniteError('another value')
  return result.responses[0].response_range?.kvs.map(({ value }: { value: string }) =>
    Number(atob(value)),
  )
}
const put = (key: string, value: number) => ({
  request_put: { key: btoa(key), value: btoa(`${value}`) },
})
const claim = {
  model: 'linearizable',
  says: 'without stale_read, the level is STRICT SERIALIZABLE',
} as const

export default defineSystem({
  summary: 'Antietcd',
  image: {
    conda: ['nodejs=26.10.0'],
    modules: { versions: { antietcd: '1.3.1', tinyraft: '1.0.1', ws: '8.23.4' } },
  },
  version: '1.3.1',
  sizes: { default: 3, allowed: [3] },
  options: {},
  members: () => ['n1', 'n2', 'n3'].map((name) => ({ name, role: 'server', serves: true })),
  spec: (node, peers) => ({
    argv: [
      '/opt/conda/bin/node',
      '/opt/node_modules/.bin/antietcd',
      ...`--port 2379 --data /data/data.gz --stale_read 0 --use_locks 1 --logs cluster`.split(' '),
      ...['--node_id', node.name, '--cluster_key', 'test'],
      ...['--cluster', peers.map(({ name, address }) => `${name}=http://${address}:2379`).join()],
    ],
    dataFolder: '/data',
  }),
  ready: async ({ nodes }, signal) => {
    for (const node of nodes) await txn(node, signal, put('/ready', 1))
  },
  clients: {
    register: async ({ node }) => ({
      invoke: async (call, signal) => {
        const key = `/k${call.key}`
        if (call.f === 'read')
          return (await txn(node, signal, { request_range: { key: btoa(key) } }))[0] ?? null
        if (call.f === 'write') await txn(node, signal, put(key, call.value))
        else
          await txn(node, signal, put(key, call.value[1]), [
            { key: btoa(key), target: 'VALUE', value: btoa(`${call.value[0]}`) },
          ])
        return call.value
      },
      close: async () => {},
    }),
    set: async ({ node }) => ({
      invoke: async (call, signal) => {
        if (call.f === 'read')
          return txn(node, signal, {
            request_range: { key: btoa('/set/'), range_end: btoa('/set0') },
          })
        await txn(node, signal, put(`/set/${call.value}`, call.value))
        return call.value
      },
      close: async () => {},
    }),
  },
  claims: () => ({ register: claim, set: claim }),
})
