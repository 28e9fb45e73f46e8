import { spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import { serve } from '../../examples/storage/serve.mjs'

let commits = 0

await serve({
  showsUnsynced: true,
  async open(folder) {
    // The lock file of a killed process would delay each start by 10 s.
    const url = `jdbc:hsqldb:file:${folder}/db;hsqldb.write_delay=false;hsqldb.lock_file=false`
    const argv = [
      '-XX:TieredStopAtLevel=1',
      '-XX:+UseSerialGC',
      '-cp',
      'node_modules/java/hsqldb.jar:node_modules/java',
      'Store',
      url,
    ]
    const java = spawn('java', argv, { stdio: ['pipe', 'pipe', 'inherit'] })
    java.on('exit', () => process.exit(1))
    const lines = createInterface({ input: java.stdout })[Symbol.asyncIterator]()
    const run = async (sql) => {
      java.stdin.write(`${sql}\n`)
      const { value } = await lines.next()
      if (!value?.startsWith('ok')) throw new Error(value)
      return value.slice(2) || undefined
    }
    await run('CREATE CACHED TABLE IF NOT EXISTS t (k INTEGER PRIMARY KEY, v LONGVARCHAR)')
    await run('SET AUTOCOMMIT FALSE')
    return run
  },
  read: (run, key) => run(`SELECT v FROM t WHERE k = ${key}`),
  async write(run, key, text) {
    await run(`DELETE FROM t WHERE k = ${key}`)
    await run(`INSERT INTO t VALUES (${key}, '${text}')`)
  },
  async commit(run) {
    await run('COMMIT')
    // A sample is too short for an automatic checkpoint.
    if (++commits % 40 === 0) await run('CHECKPOINT')
  },
  rollback: (run) => run('ROLLBACK'),
})
process.exit()
