import { Connection, Database } from '@ladybugdb/core'
import { serve } from './serve.mjs'

// A checkpoint follows every 30 kB of log. The last argument, throwOnWalReplayFailure, accepts a torn end of the log.
const db = new Database(
  `${process.env.SCHISM_DATA}/db`,
  2 ** 27,
  true,
  false,
  2 ** 30,
  true,
  30000,
  false,
)
const connection = new Connection(db)
const run = async (query) => (await connection.query(query)).getAll()
await run('CREATE NODE TABLE IF NOT EXISTS T (k INT64 PRIMARY KEY, v STRING)')
const get = async (key) => (await run(`MATCH (t:T {k: ${key}}) RETURN t.v AS v`))[0]?.v
const put = (key, text) => run(`MERGE (t:T {k: ${key}}) SET t.v = '${text}'`)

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
