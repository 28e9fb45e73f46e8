// Fills a real disk, lets one insert fail, frees the space and inserts again. Run it with `unshare -rm`, since it mounts a tmpfs.
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, statfsSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { DatabaseSync } from '@dolthub/doltlite'

const attempt = (work) => {
  try {
    return JSON.stringify(work()) ?? 'ok'
  } catch (error) {
    return error.message
  }
}

for (const reopens of [false, true]) {
  const folder = mkdtempSync(`${tmpdir()}/doltlite-`)
  execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=1m', 'tmpfs', folder])
  let db = new DatabaseSync(`${folder}/db`)
  const reopen = () => {
    db.close()
    db = new DatabaseSync(`${folder}/db`)
  }
  const insert = (k) => attempt(() => db.exec(`INSERT INTO t VALUES (${k}, randomblob(5000))`))
  db.exec('CREATE TABLE t (k INTEGER PRIMARY KEY, v BLOB)')
  const results = [insert(1)]
  const { bavail, bsize } = statfsSync(folder)
  writeFileSync(`${folder}/filler`, Buffer.alloc(bavail * bsize))
  results.push(insert(2))
  rmSync(`${folder}/filler`)
  if (reopens) reopen()
  results.push(insert(3))
  reopen()
  console.log(
    `inserts: ${results.join('; ')}. Rows: ${attempt(() => db.prepare('SELECT k FROM t').all())}`,
  )
}
