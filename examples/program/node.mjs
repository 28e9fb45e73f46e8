// A Maelstrom node for the workloads echo and broadcast. Five times a second, it gossips all messages to its neighbours.
import { createInterface } from 'node:readline'

let self
let neighbours = []
const messages = new Set()

// Standard output is for messages only. Use console.error for debugging.
const send = (dest, body) => console.log(JSON.stringify({ src: self, dest, body }))

setInterval(() => {
  for (const node of neighbours) send(node, { type: 'gossip', messages: [...messages] })
}, 200).unref()

for await (const line of createInterface({ input: process.stdin })) {
  const { src, body } = JSON.parse(line)
  const answer = { type: `${body.type}_ok`, in_reply_to: body.msg_id }
  if (body.type === 'init') self = body.node_id
  if (body.type === 'echo') answer.echo = body.echo
  if (body.type === 'topology') neighbours = body.topology[self]
  if (body.type === 'broadcast') messages.add(body.message)
  if (body.type === 'read') answer.messages = [...messages]
  if (body.type === 'gossip') for (const message of body.messages) messages.add(message)
  else send(src, answer)
}
