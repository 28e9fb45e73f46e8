// A DBOS process crashes if PostgreSQL ends a connection just as the pool hands it over.
// Needs `npm install @dbos-inc/dbos-sdk`, psql, and the URL of an empty PostgreSQL database as its argument.
import { execFileSync } from 'node:child_process'
import { setTimeout as sleep } from 'node:timers/promises'
import { DBOS } from '@dbos-inc/dbos-sdk'

const url = process.argv[2]
const work = DBOS.registerWorkflow(() => DBOS.runStep(async () => 1, { name: 'step' }), {
  name: 'work',
})
DBOS.setConfig({ name: 'example', systemDatabaseUrl: url, logLevel: 'error' })
await DBOS.launch()

// More callers than the pool has connections, so that some of them wait for one.
const call = async () => {
  for (;;) await work().catch(() => sleep(10))
}
for (let nth = 0; nth < 30; nth++) void call()

// The call blocks, as any busy process does for a moment. So the last answer and the server's error arrive in one read.
const endConnections = `SELECT pg_terminate_backend(pid) FROM pg_stat_activity
  WHERE datname = current_database() AND pid <> pg_backend_pid()`
for (let round = 1; round <= 20; round++) {
  await sleep(2000)
  console.log(`round ${round}`)
  execFileSync('psql', [url, '-c', endConnections])
}
console.log('no crash')
process.exit(0)
