import stoolap from '@stoolap/node'
import { serve } from './serve.mjs'

const db = await stoolap.Database.open(
  `${process.env.SCHISM_DATA}/db?sync_mode=full&checkpoint_interval=1`,
)
const run = async (sql) => db.execSync(sql)
await run('CREATE TABLE IF NOT EXISTS t (k INTEGER PRIMARY KEY, v TEXT)')
const get = (key) => db.queryOneSync('SELECT v FROM t WHERE k = $1', [key])?.v
const put = (key, text) =>
  db.executeSync(get(key) ? 'UPDATE t SET v = $2 WHERE k = $1' : 'INSERT INTO t VALUES ($1, $2)', [
    key,
    text,
  ])

await serve(async (work) => {
  try {
    await run('BEGIN TRANSACTION')
    const results = await work({ get, put })
    await run('COMMIT')
    return results
  } catch (error) {
    await run('ROLLBACK').catch(() => {})
    throw error
  }
})
