// The signal of `using` stays unaborted long after the lock has expired and another client has it. All settings are the defaults.
// Needs redis-server and `npm install redlock@5.0.0-beta.2 ioredis`.
import { spawn } from 'node:child_process'
import { connect, createServer } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { Redis } from 'ioredis'
import Redlock from 'redlock'

const server = spawn('redis-server', ['--port', '7307', '--bind', '127.0.0.1', '--save', ''])
process.on('exit', () => server.kill())
await sleep(1000)

// Client a reaches Redis through a proxy, which can drop its packets like a partition.
let isCut = false
createServer((client) => {
  const upstream = connect(7307, '127.0.0.1')
  upstream.pipe(client)
  client.on('data', (bytes) => isCut || upstream.write(bytes))
}).listen(7308, '127.0.0.1')
const [a, b] = [7308, 7307].map((port) => new Redlock([new Redis(port, '127.0.0.1')]))

await a.using(['resource'], 2000, async (signal) => {
  isCut = true
  await sleep(20_000)
  await b.acquire(['resource'], 2000)
  console.log(
    `b has the lock; 18 s after the end of a's lease, its signal.aborted is ${signal.aborted}`,
  )
  process.exit()
})
