// The servers talk through proxies. After an election, one connection stalls once, as it carries a follower's dump. No byte is lost.
import { connect, createServer } from 'node:net'
import { pipeline } from 'node:stream'
import { setTimeout as sleep } from 'node:timers/promises'
import { ask, put, start } from './cluster.mjs'

let stallMs = 0
async function* stall(chunks) {
  for await (const chunk of chunks) {
    const ms = chunk.includes('"reply":{"state"') ? stallMs : 0
    stallMs -= ms
    await sleep(ms)
    yield chunk
  }
}
const sockets = []
for (const n of [1, 2, 3])
  createServer((socket) => {
    sockets.push(socket)
    pipeline(socket, connect(12380 + n, '127.0.0.1'), stall, socket, () => {})
  })
    .listen(12390 + n, '127.0.0.1')
    .unref()
const servers = [1, 2, 3].map((n) => start(n, 12390))

for (const seconds of [4, 6]) {
  for (const n of [1, 2, 3]) await put(n, '/k', 'before')
  await sleep(3000)
  stallMs = seconds * 1000
  // A server starts an election whenever it reconnects.
  sockets.find((socket) => !socket.destroyed).destroy()
  await sleep(60_000)
  const answers = await Promise.all([1, 2, 3].map((n) => ask(n, 'kv/range', { key: btoa('/k') })))
  const errors =
    servers
      .map(({ log }) => log)
      .join('')
      .match(/dump failed.*/) ?? ''
  console.log(
    `a minute after a stall of ${seconds} s: ${answers.filter(Boolean).length} of 3 servers answer`,
    `${errors}`,
  )
}
await Promise.all(servers.map((server) => server.stop()))
