// Compares a key with its own value: in base64 as documented, and as plain text.
import { ask, put, start } from './cluster.mjs'

const servers = [start(1), start(2)]
await put(1, '/k', 'hello')
for (const value of [btoa('hello'), 'hello']) {
  let answer
  while (!answer)
    answer = await ask(1, 'kv/txn', { compare: [{ key: btoa('/k'), target: 'VALUE', value }] })
  console.log(`compared with ${value}: succeeded ${answer.succeeded}`)
}
await Promise.all(servers.map((server) => server.stop()))
