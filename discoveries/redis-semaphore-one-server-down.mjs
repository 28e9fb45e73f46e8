// Two holders of one RedlockMutex while one of three servers is down. All settings are the defaults.
// Needs redis-server and `npm install redis-semaphore ioredis`. Takes up to two minutes.
import { spawn } from 'node:child_process'
import { setTimeout as sleep } from 'node:timers/promises'
import { Redis } from 'ioredis'
import { RedlockMutex } from 'redis-semaphore'

const ports = [7301, 7302, 7303]
const servers = ports.map((port) =>
  spawn('redis-server', ['--port', port, '--bind', '127.0.0.1', '--save', '']),
)
process.on('exit', () => servers.map((server) => server.kill()))
await sleep(1000)
const connect = () => ports.map((port) => new Redis(port).on('error', () => {}))
const [a, b] = [connect(), connect()].map((clients) => new RedlockMutex(clients, 'resource'))

await a.acquire()
servers[2].kill('SIGKILL')
console.log('a holds the lock; one server of three is down')
await sleep(25_000)
await b.tryAcquire()
console.log(`a.isAcquired is ${a.isAcquired}, b.isAcquired is ${b.isAcquired}`)
process.exit()
