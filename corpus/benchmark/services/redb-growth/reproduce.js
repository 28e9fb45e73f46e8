// The power fails in the first commit that grows the file. Of its unsynced changes, only the header survives.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, statSync, truncateSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { composeNote } from '../notes.js'
import { waitUntil } from '../reproduction.js'

const FILE = 'notes.redb'
const PAGE = 4096

const spare = createServer().listen(0, '127.0.0.1')
await once(spare, 'listening')
const ADDRESS = `127.0.0.1:${spare.address().port}`
await once(spare.close(), 'close')

const call = (id, init) => fetch(`http://${ADDRESS}/notes/${id}`, init)
const start = async (file, ...argv) => {
  const child = spawn(file, argv, { env: { ...process.env, ADDRESS }, stdio: ['ignore', 2, 2] })
  process.on('exit', () => child.kill('SIGKILL'))
  await waitUntil(() => child.exitCode !== null || fetch(`http://${ADDRESS}`).catch(() => false))
  return child
}

const traced = await start(
  ...'strace -Df -o calls -e ftruncate,fdatasync,pwrite64 src/server'.split(' '),
)
let before
let id = 0
do {
  before = readFileSync(FILE)
  const { ok } = await call(++id, { method: 'PUT', body: composeNote(id) })
  if (!ok) throw new Error(`write ${id} has failed`)
} while (statSync(FILE).size <= before.length)
traced.kill('SIGKILL')
await once(traced, 'exit')

const calls = readFileSync('calls', 'utf8').split('\n')
const headerAt = calls.findLastIndex((line) => /pwrite64\(.*, 0\) +=/.test(line))
const growthAt = calls.slice(0, headerAt).findLastIndex((line) => line.includes('ftruncate('))
const size = Number(calls[growthAt].match(/, (\d+)\)/)[1])
if (size <= before.length) throw new Error('the file has not grown before its last header')
writeFileSync(FILE, Buffer.concat([readFileSync(FILE).subarray(0, PAGE), before.subarray(PAGE)]))
// A sync between the two has made the new size durable.
if (calls.slice(growthAt, headerAt).some((line) => line.includes('fdatasync(')))
  truncateSync(FILE, size)

const restarted = await start('src/server')
if (restarted.exitCode !== null) console.log(`the file does not open, and ${id - 1} notes are lost`)
else if ((await (await call(id - 1)).text()) !== composeNote(id - 1)) console.log('a note is lost')
process.exit()
