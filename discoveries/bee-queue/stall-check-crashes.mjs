// Usage: npm install bee-queue@2.0.0 && node stall-check-crashes.mjs [without-callback]. Needs redis-server, and not schism.
// One broken connection during a repeated check for stalled jobs ends the process, although it handles every error that it can.
import { spawn } from 'node:child_process'
import { connect, createServer } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import Queue from 'bee-queue'

const SOCKET = `${process.cwd()}/redis.sock`
const redis = spawn('redis-server', ['--port', '0', '--unixsocket', SOCKET, '--save', ''], {
  stdio: 'ignore',
})
process.on('exit', () => redis.kill())
await sleep(3000)

let checks = 0
const proxy = createServer((client) => {
  const server = connect(SOCKET).on('error', () => {})
  server.pipe(client.on('error', () => {}))
  client.on('data', (bytes) =>
    /evalsha/i.test(bytes) && ++checks === 2 ? client.destroy() : server.write(bytes),
  )
})
await new Promise((resolve) => proxy.listen(0, '127.0.0.1', resolve))

const queue = new Queue('q', { redis: { host: '127.0.0.1', port: proxy.address().port } })
queue.on('error', (error) => console.log(`event: ${error.message}`))
await queue.ready()
const callback = (error) => error && console.log(`callback: ${error.message}`)
await queue.checkStalledJobs(200, process.argv[2] ? undefined : callback)
await sleep(3000)
console.log('the process is alive')
process.exit(0)
