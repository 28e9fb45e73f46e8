// A holder that was busy for longer than `stale` releases its lock, and so removes the lock of the next holder.
// Needs `npm install proper-lockfile`.
import { execFileSync, fork } from 'node:child_process'
import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import lockfile from 'proper-lockfile'

const [script, name = 'first', file = join(mkdtempSync(join(tmpdir(), 'lock-')), 'file')] =
  process.argv.slice(1)
const onCompromised = () => console.log(`${name} learns that its lock is compromised`)
const retries = { retries: name === 'second' ? 100 : 0, factor: 1, minTimeout: 100 }
const release = await lockfile.lock(file, { stale: 5000, realpath: false, onCompromised, retries })
console.log(`${name} has the lock`)

if (name === 'first') {
  fork(script, ['second', file])
  // Synchronous work, or a suspended machine: no update of the lock can run.
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 6500)
  await release()
  console.log('first has released, without an error')
  execFileSync(process.execPath, [script, 'third', file], { stdio: 'inherit' })
} else if (name === 'second') {
  await sleep(6000)
  console.log('second ends its work')
}
