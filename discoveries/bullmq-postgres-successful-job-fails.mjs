// npm install bullmq@6.9.0 pg ioredis; DATABASE_URL=postgres://… node THIS_FILE
// With REDIS_URL=redis://HOST:PORT instead, the same happens to Redis, as a control.
import { connect, createServer } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { createPostgresBackend, Queue, setDefaultBackendFactory, Worker } from 'bullmq'

const { DATABASE_URL, REDIS_URL } = process.env
const url = new URL(DATABASE_URL ?? REDIS_URL)
const database = { host: url.hostname, port: Number(url.port || 5432) }

// A proxy that closes one connection: the one that carries the job's result.
let hasCut = false
const proxy = createServer((client) => {
  const server = connect(database).on('error', () => {})
  server.pipe(client.on('error', () => {}))
  client.on('data', (data) => {
    if (hasCut || !data.includes('result-42')) return server.write(data)
    hasCut = true
    client.destroy()
    server.destroy()
  })
}).listen(0)
url.host = `127.0.0.1:${proxy.address().port}`

if (DATABASE_URL) setDefaultBackendFactory(createPostgresBackend)
const connection = DATABASE_URL
  ? { connectionString: url.href, migrate: true }
  : { port: proxy.address().port }
const name = `cut-${Date.now()}`
const queue = new Queue(name, { connection })
const { id } = await queue.add('job', {})
new Worker(name, async () => 'result-42', { connection }).on('error', () => {})
await sleep(3000)
const job = await queue.getJob(id)
console.log({
  hasCut,
  state: await job.getState(),
  returnvalue: job.returnvalue,
  failedReason: job.failedReason,
})
process.exit()
