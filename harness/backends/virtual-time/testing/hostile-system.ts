/**
 * The malicious node of the container tests as a system of two nodes. Its set lives in the client, so only the host can
 * suffer.
 */
import { defineSystem } from '../../../index.ts'

const elements: unknown[] = []

export default defineSystem({
  summary: 'a node that attacks the host',
  image: { packages: ['perl-base'] },
  version: '1',
  sizes: { default: 2, allowed: [2] },
  options: {
    attack: { type: 'text', summary: 'the Perl program', default: 'sleep' },
    folder: { type: 'text', summary: 'the folder with the markers', default: '/missing' },
    pid: { type: 'integer', summary: 'the marker process', default: 0, min: 0, max: 2 ** 31 },
  },
  members: () => ['n1', 'n2'].map((name) => ({ name, role: 'server', serves: true })),
  spec: (_node, _peers, { attack, folder, pid }) => ({
    // Disk faults may end the attack, and the shell then begins it again.
    argv: ['sh', '-c', 'while :; do perl -e "$@"; sleep 0.1; done', 'sh', attack, folder, `${pid}`, 'sleep'],
    dataFolder: '/data',
    settings: { init: true },
  }),
  hasDynamicAddresses: true,
  ready: async () => {},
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
