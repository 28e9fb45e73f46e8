/** Four nodes that run `probe.pl`. A node joins by starting, and the set lives in the client. */
import { once } from 'node:events'
import { connect } from 'node:net'
import { type ClusterNode, defineSystem } from '../../index.ts'

const PORT = 80
const elements: unknown[] = []

const knock = async ({ address }: ClusterNode, signal: AbortSignal): Promise<void> => {
  const socket = connect(PORT, address)
  await once(socket, 'connect', { signal }).finally(() => socket.destroy())
}

export default defineSystem({
  summary: 'a witness that watches a victim',
  image: { packages: ['perl-base'] },
  version: '1',
  sizes: { default: 4, allowed: [4] },
  options: { program: { type: 'text', summary: 'the Perl program', default: 'sleep' } },
  members: (count) =>
    ['witness', 'victim', 'twin', 'n4', 'n5', 'n6', 'n7', 'n8']
      .slice(0, count)
      .map((name) => ({ name, role: 'server', serves: true })),
  spec: ({ name }, _peers, { program }) => ({
    argv: ['perl', '/probe.pl'],
    files: { '/probe.pl': `${program}` },
    dataFolder: '/data',
    settings: { aliases: ['victim', 'twin'].includes(name) ? ['service'] : [] },
  }),
  hasDynamicAddresses: true,
  ready: async ({ nodes }, signal) => void (await Promise.all(nodes.map((node) => knock(node, signal)))),
  membership: {
    async view(via, nodes, signal) {
      await knock(via, signal)
      const answers = await Promise.allSettled(nodes.map((node) => knock(node, signal)))
      return { members: nodes.flatMap(({ name }, nth) => (answers[nth]!.status === 'fulfilled' ? name : [])) }
    },
  },
  clients: {
    set: async () => ({
      invoke: async (call) => {
        if (call.f === 'read') return [...elements] as never
        elements.push(call.value)
        return call.value as never
      },
      close: async () => {},
    }),
  },
  claims: () => ({ set: { model: 'linearizable', says: 'the set lives in the client' } }),
})
