// Shows that an interrupted PutObject of Garage deletes the object that it was to replace. The argument is the size of the objects.
import { setTimeout as sleep } from 'node:timers/promises'
import { send } from './garage-cluster.mjs'

const size = Number(process.argv[2] ?? 10_000)
const paths = Array.from({ length: 200 }, (_, index) => `/test/${index}`)
let interrupted = 0
for (const path of paths) {
  const start = performance.now()
  const first = await send(1, 'PUT', path, 'a'.repeat(size))
  if (first.status !== 200) throw new Error(`the first PUT failed: ${first.text}`)
  // Close the connection at about the time at which the second PUT ends.
  const delayMs = (performance.now() - start) * (0.5 + Math.random() / 2)
  if ((await send(1, 'PUT', path, 'b'.repeat(size), delayMs)).status === 0) interrupted++
}
await sleep(2000)
let missing = 0
for (const path of paths) if ((await send(2, 'GET', path)).status === 404) missing++
console.log(`${paths.length} objects, ${interrupted} interrupted overwrites, ${missing} missing`)
