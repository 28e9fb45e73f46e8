// Cuts the log within its last transaction, as a power failure during that commit can, and opens the database.
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, truncateSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { Connection, Database } from '@ladybugdb/core'

const [script, step, path] = process.argv.slice(1)
if (step) {
  // The last argument is throwOnWalReplayFailure.
  const connection = new Connection(
    new Database(path, 2 ** 27, true, false, 2 ** 30, true, -1, false),
  )
  if (step === 'write') {
    await connection.query('CREATE NODE TABLE T (k INT64 PRIMARY KEY, v STRING)')
    for (const k of [1, 2])
      await connection.query(`CREATE (:T {k: ${k}, v: '${'x'.repeat(2500)}'})`)
    process.kill(process.pid, 'SIGKILL')
  }
  console.log(await (await connection.query('MATCH (t:T) RETURN t.k AS k')).getAll())
} else {
  for (const size of [4608, 3584]) {
    const folder = mkdtempSync(`${tmpdir()}/ladybug-`)
    const run = (name) =>
      spawnSync(process.execPath, [script, name, `${folder}/db`], { encoding: 'utf8' })
    run('write')
    truncateSync(`${folder}/db.wal`, size)
    const opens = [run('read'), run('read')].map(({ signal, stdout }) => signal ?? stdout.trim())
    console.log(`log of ${size} bytes: ${opens.join(', then ')}`)
    rmSync(folder, { recursive: true })
  }
}
