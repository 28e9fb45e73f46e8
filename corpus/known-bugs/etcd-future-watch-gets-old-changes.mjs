// Shows without schism that a watch of etcd can report a change that is not newer than the revision in its first header.
// Run it with etcd on the PATH: node etcd-future-watch-gets-old-changes.mjs
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { Readable } from 'node:stream'
import { setTimeout as delay } from 'node:timers/promises'

const WATCHES = 5000
const [clients, peers] = ['http://127.0.0.1:23791', 'http://127.0.0.1:23801']
const folder = mkdtempSync(join(tmpdir(), 'etcd-'))
const urls = [
  `--listen-client-urls=${clients}`,
  `--advertise-client-urls=${clients}`,
  `--listen-peer-urls=${peers}`,
]
// With more threads than cores, the kernel interrupts them more often.
const env = { ...process.env, GOMAXPROCS: '32' }
const etcd = spawn('etcd', [`--data-dir=${folder}`, '--unsafe-no-fsync', ...urls], {
  env,
  stdio: 'ignore',
})

const key = btoa('key')
const post = (path, body, signal) =>
  fetch(`${clients}/v3/${path}`, { method: 'POST', body: JSON.stringify(body), signal })
const put = async () => (await post('kv/put', { key })).json()

/** Opens a watch without a start revision. Returns the revisions of its first header and of its first change. */
const watch = async () => {
  const end = new AbortController()
  const response = await post('watch', { create_request: { key } }, end.signal)
  const lines = createInterface(Readable.fromWeb(response.body))
    .on('error', () => {})
    [Symbol.asyncIterator]()
  const read = async () => JSON.parse((await lines.next()).value).result
  const [{ header }, { events }] = [await read(), await read()]
  end.abort()
  return { created: Number(header.revision), first: Number(events[0].kv.mod_revision) }
}

while (!(await put().catch(() => false))) await delay(200)
let [opened, early, isOver] = [0, 0, false]
const writers = Array.from({ length: 16 }, async () => {
  while (!isOver) await put()
})
const watchers = Array.from({ length: 16 }, async () => {
  while (opened++ < WATCHES) {
    const { created, first } = await watch()
    if (first <= created && early++ === 0)
      console.log(`a watch was created at ${created}, and reported ${first}`)
  }
})
await Promise.all(watchers)
isOver = true
await Promise.all(writers)
console.log(`${early} of ${WATCHES} watches reported a change from before their header`)
etcd.kill('SIGKILL')
await once(etcd, 'exit')
rmSync(folder, { recursive: true })
