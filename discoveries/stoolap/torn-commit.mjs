// Cuts the log at a sector boundary within its last commit, as a power failure during that commit can, and starts twice.
import { spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { mkdtempSync, readdirSync, rmSync, truncateSync } from 'node:fs'
import { tmpdir } from 'node:os'
import stoolap from '@stoolap/node'

const CREATE = 'CREATE TABLE t (k INTEGER PRIMARY KEY, v TEXT)'
const [script, path, length] = process.argv.slice(1)
if (path) {
  const db = stoolap.Database.openSync(`${path}?sync_mode=full`)
  if (length) {
    db.execSync(CREATE)
    for (const k of [1, 2]) db.executeSync("INSERT INTO t VALUES ($1, 'old')", [k])
    db.execSync('PRAGMA CHECKPOINT')
    // Stoolap compresses its log, so the padding must not repeat.
    const padding = createHash('shake256', { outputLength: 300 }).digest('base64').slice(0, length)
    db.executeSync('UPDATE t SET v = $1 WHERE k = 1', [`new${padding}`])
    process.kill(process.pid, 'SIGKILL')
  }
  const read = () =>
    db
      .querySync('SELECT * FROM t')
      .map(({ k, v }) => `${k}=${v.slice(0, 3)}`)
      .sort()
  try {
    console.log([read(), read(), read()].join(' / '))
  } catch (error) {
    db.execSync(CREATE)
    console.log(`${error.message}; after CREATE TABLE: ${read()}`)
  }
  db.closeSync()
} else {
  for (const [name, padding, cuts] of [
    ['cut in the commit marker', 66, true],
    ['cut in the row', 200, true],
    ['no cut', 200, false],
  ]) {
    const folder = mkdtempSync(`${tmpdir()}/stoolap-`)
    const run = (...argv) =>
      `${spawnSync(process.execPath, [script, folder, ...argv]).stdout}`.trim()
    run(padding)
    const log = readdirSync(`${folder}/wal`).find((file) => file.endsWith('.log'))
    if (cuts) truncateSync(`${folder}/wal/${log}`, 512)
    console.log(`${name}\n  first start: ${run()}\n  second start: ${run()}`)
    rmSync(folder, { recursive: true })
  }
}
