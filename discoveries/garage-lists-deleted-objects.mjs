// Shows that ListObjectsV2 of Garage returns an object whose deletion was acknowledged.
import { setTimeout as sleep } from 'node:timers/promises'
import { kill, send, start } from './garage-cluster.mjs'

const show = async (node, method, path, body) => {
  const { status, text } = await send(node, method, path, body)
  console.log(
    `node ${node}: ${method} ${path}: ${status}`,
    ...(text.match(/<Key>.*?<\/Key>/g) ?? []),
  )
}

await show(3, 'PUT', '/test/a', 'hello')
await sleep(1000)
kill(3)
await sleep(1000)
await show(1, 'DELETE', '/test/a')
await start(3)
await sleep(2000)
await show(3, 'GET', '/test?list-type=2')
await show(3, 'GET', '/test/a')
await sleep(1000)
await show(3, 'GET', '/test?list-type=2')
