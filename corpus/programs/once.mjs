// A broadcast node with a bug: it sends each number only once, so a partition loses it.
import { createInterface } from 'node:readline'

let others = []
const messages = []
for await (const line of createInterface({ input: process.stdin })) {
  const { src, dest: self, body } = JSON.parse(line)
  const send = (dest, body) => console.log(JSON.stringify({ src: self, dest, body }))
  if (body.type === 'init') others = body.node_ids.filter((node) => node !== self)
  if ('message' in body) messages.push(body.message)
  if (body.type === 'broadcast')
    for (const node of others) send(node, { type: 'copy', message: body.message })
  const answer = { type: `${body.type}_ok`, in_reply_to: body.msg_id }
  if (body.type !== 'copy') send(src, body.type === 'read' ? { ...answer, messages } : answer)
}
