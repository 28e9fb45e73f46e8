// A Maelstrom node for the workload unique-ids, with a function that no request reaches.
import { createInterface } from 'node:readline'

let last = 0
const handlers = {
  init: () => ({}),
  generate: (node) => ({ id: `${node}-${++last}` }),
  reset: () => ({ last: 0 }),
}

for await (const line of createInterface({ input: process.stdin })) {
  const { src, dest, body } = JSON.parse(line)
  const answer = { ...handlers[body.type](dest), type: `${body.type}_ok`, in_reply_to: body.msg_id }
  console.log(JSON.stringify({ src: dest, dest: src, body: answer }))
}
