import { createNodeEngines } from '@surrealdb/node'
import { Surreal } from 'surrealdb'
import { serve } from './serve.mjs'

const db = new Surreal({ engines: createNodeEngines() })
await db.connect(`surrealkv://${process.env.SCHISM_DATA}/db?sync=every`, {
  namespace: 'test',
  database: 'test',
})
await db.query('DEFINE TABLE IF NOT EXISTS t')

await serve(async (work) => {
  const writes = new Map()
  const get = async (key) => writes.get(key) ?? (await db.query(`RETURN t:${key}.v`))[0]
  const results = await work({ get, put: (key, text) => writes.set(key, text) })
  await db.query(
    `BEGIN; ${[...writes].map(([key, text]) => `UPSERT t:${key} SET v = '${text}';`).join(' ')} COMMIT`,
  )
  return results
})
