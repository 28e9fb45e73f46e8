// Kills a process during a checkpoint, as it creates the table's manifest. Needs strace.
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import stoolap from '@stoolap/node'

const open = (folder) => stoolap.Database.openSync(`${folder}?sync_mode=full`)
const [script, path] = process.argv.slice(1)
if (path) {
  const db = open(path)
  db.execSync('CREATE TABLE IF NOT EXISTS t (k INTEGER PRIMARY KEY)')
  for (let k = 1; k <= 100; k++) db.executeSync('INSERT INTO t VALUES ($1)', [k])
  if (process.env.CHECKPOINT) db.execSync('PRAGMA CHECKPOINT')
  process.kill(process.pid, 'SIGKILL')
}

for (const isNew of [true, false])
  for (const when of ['before', 'during', 'after']) {
    const folder = mkdtempSync(`${tmpdir()}/stoolap-`)
    if (!isNew) {
      const db = open(folder)
      db.execSync('CREATE TABLE t (k INTEGER PRIMARY KEY); INSERT INTO t VALUES (0)')
      db.closeSync()
    }
    const kill = [
      'strace',
      '-f',
      '-P',
      `${folder}/volumes/t/manifest.manifest.tmp`,
      '-e',
      'inject=openat:signal=KILL',
    ]
    const [command, ...argv] = [
      ...(when === 'during' ? kill : []),
      process.execPath,
      script,
      folder,
    ]
    spawnSync(command, argv, { env: { ...process.env, CHECKPOINT: when === 'before' ? '' : '1' } })
    const db = open(folder)
    const { length } = db.querySync('SELECT k FROM t WHERE k > 0')
    console.log(
      `killed ${when} ${isNew ? 'the first' : 'a later'} checkpoint: ${length} of 100 rows`,
    )
    db.closeSync()
    rmSync(folder, { recursive: true })
  }
