// Starts the third server of a cluster ten times while a client writes, and ten times without writes.
import { randomBytes } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { ask, put, start } from './cluster.mjs'

const others = [start(1), start(2)]
// Each write saves the whole database, so with more data a write stays in flight for longer.
await put(1, '/data', randomBytes(200_000).toString('hex'))

for (const writes of [true, false]) {
  const crashes = []
  for (let round = 0; round < 10; round++) {
    await put(1, '/k', 'ready')
    const server = start(3)
    let hasJoined = false
    const write = async () => {
      while (writes && !hasJoined) await put(1, '/k', `${Math.random()}`)
    }
    const writing = write()
    while (server.child.exitCode === null && !(await ask(3, 'kv/range', { key: btoa('/data') })))
      await sleep(100)
    hasJoined = true
    await Promise.all([writing, sleep(500)])
    await server.stop()
    if (server.child.exitCode === 1) crashes.push(server.log.match(/^Error: .*/gm).at(-1))
  }
  console.log(
    `${writes ? 'with' : 'without'} writes: ${crashes.length} of 10 starts crashed`,
    crashes[0] ?? '',
  )
}
await Promise.all(others.map((server) => server.stop()))
