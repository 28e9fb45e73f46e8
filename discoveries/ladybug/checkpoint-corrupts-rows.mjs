// Kills a process before its first sync of the data file, and drops its writes to that file, as a power failure can. Needs strace.
import { spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { Connection, Database } from '@ladybugdb/core'

const [script, path, ...queries] = process.argv.slice(1)
if (path) {
  const connection = new Connection(new Database(path, 2 ** 27, true, false, 2 ** 30))
  for (const query of queries)
    console.log(JSON.stringify(await (await connection.query(query)).getAll()))
  process.kill(process.pid, 'SIGKILL')
}

for (const [name, checkpoint, losesPower] of [
  ['power failure during the checkpoint', ['CHECKPOINT'], true],
  ['power failure before the checkpoint', [], true],
  ['kill during the checkpoint', ['CHECKPOINT'], false],
]) {
  const folder = mkdtempSync(`${tmpdir()}/ladybug-`)
  const db = `${folder}/db`
  const run = (...texts) =>
    spawnSync(process.execPath, [script, db, ...texts], { encoding: 'utf8' })
  run(
    'CREATE NODE TABLE T (k INT64 PRIMARY KEY, v STRING)',
    "CREATE (:T {k: 1, v: 'one'})",
    'CHECKPOINT',
  )
  const synced = readFileSync(db)
  const kill = ['-f', '-P', db, '-e', 'inject=fsync,fdatasync:signal=KILL']
  spawnSync('strace', [
    ...kill,
    process.execPath,
    script,
    db,
    "CREATE (:T {k: 2, v: 'two'})",
    ...checkpoint,
  ])
  if (losesPower) writeFileSync(db, synced)
  const { stdout, stderr } = run('MATCH (t:T) RETURN t.k AS k, t.v AS v')
  console.log(`${name}: ${stdout.trim() || /Error.*/.exec(stderr)}`)
  rmSync(folder, { recursive: true })
}
