// A proxy passes each answer of Redis on in slices of an odd length, so some end within a letter.
import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { composeNote } from '../notes.js'
import { call, start } from '../reproduction.js'

const SLICE = 51
await start('redis.sock', ['redis-server', '--port', '0', '--unixsocket', 'redis.sock'])
const proxy = createServer({ noDelay: true }, async (client) => {
  for await (const answer of client.pipe(connect('redis.sock')))
    for (let at = 0; at < answer.length; at += SLICE) {
      client.write(answer.subarray(at, at + SLICE))
      await sleep(200)
    }
})
await once(proxy.listen(0, '127.0.0.1'), 'listening')
await start('api.sock', [process.execPath, 'src/node-redis-slices.js'], {
  SOCKET: 'api.sock',
  REDIS_URL: `redis://127.0.0.1:${proxy.address().port}`,
})
await call('api.sock', 'PUT', '/notes/1', composeNote(1))
const note = await call('api.sock', 'GET', '/notes/1')
if (note !== composeNote(1)) console.log(`note 1 is ${JSON.stringify(note)}`)
process.exit()
