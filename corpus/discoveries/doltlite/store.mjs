import { DatabaseSync } from '@dolthub/doltlite'
import { serve } from './serve.mjs'

const db = new DatabaseSync(`${process.env.SCHISM_DATA}/db`)
const run = async (sql) => db.exec(sql)
await run('PRAGMA synchronous = FULL')
await run('CREATE TABLE IF NOT EXISTS t (k INTEGER PRIMARY KEY, v TEXT)')
const get = (key) => db.prepare('SELECT v FROM t WHERE k = ?').all(key)[0]?.v
const put = (key, text) => db.prepare('INSERT OR REPLACE INTO t VALUES (?, ?)').run(key, text)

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
