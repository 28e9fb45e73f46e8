// A user's system for the simulation: one node with registers. Its option `mode` chooses how it misbehaves, with the
// same names as in lin-kv-node.mjs. The mode `@mode` is read from the file `mode` beside this one.
import { readFileSync, writeFileSync } from 'node:fs'

const HEALTHY_REQUESTS = 20
const NEVER_CHANGED = new Int32Array(new SharedArrayBuffer(4))

const readMode = ({ mode }) => (mode === '@mode' ? readFileSync(new URL('mode', import.meta.url), 'utf8') : mode)

const startNode = (mode, world) => {
  if (mode === 'never-start') throw new Error('the node does not start')
  // Tests of Ctrl-C wait for this file.
  if (process.env.STARTED_FILE) writeFileSync(process.env.STARTED_FILE, '')
  const { storage } = world
  let requests = 0
  const answer = ({ type, key, value }) => {
    // Such a run only lasts until its signal, and need not keep a processor busy meanwhile.
    if (process.env.STARTED_FILE) Atomics.wait(NEVER_CHANGED, 0, 0, 1)
    const isLate = ++requests > HEALTHY_REQUESTS
    if (mode === 'die' && isLate) storage.put('dead', true)
    if (storage.get('dead')) return { type: 'error' }
    if (mode === 'refuse-writes' && type === 'write') return { type: 'error' }
    if (mode === 'crash' && isLate) throw new TypeError('the log has a hole')
    if (type === 'write' && (mode !== 'lose-writes' || requests % 3 !== 0)) storage.put(`${key}`, value)
    return { type: 'ok', value: mode === 'garbage' ? 'rubbish' : (storage.get(`${key}`) ?? null) }
  }
  return {
    receive: ({ src, body }) => {
      const fields = answer(body)
      storage.sync(() => world.send(src, { ...fields, in_reply_to: body.msg_id }))
    },
  }
}

export default {
  summary: 'registers on one node',
  image: {},
  version: '1',
  sizes: { default: 1, allowed: [1] },
  options: { mode: { type: 'text', default: 'correct', summary: 'how the node misbehaves' } },
  members: () => [{ name: 'n1', role: 'server', serves: true }],
  spec: () => {
    throw new Error('only simulated')
  },
  program: (_node, _peers, options) => (world) => startNode(readMode(options), world),
  ready: async () => {},
  clients: {
    'read-write': async ({ cluster, node }) => {
      const conversation = await cluster.messages.open(node.name)
      return {
        invoke: async ({ f, key, value }, signal) => {
          const answer = await conversation.request({ type: f, key, value }, signal, 500)
          if (answer.type === 'error') throw new Error('unavailable')
          return f === 'read' ? answer.value : value
        },
        close: () => conversation.close(),
      }
    },
  },
  claims: () => ({ 'read-write': { model: 'linearizable', says: 'this file' } }),
}
