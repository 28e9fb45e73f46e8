import { createNodeEngines } from '@surrealdb/node'
import { Surreal } from 'surrealdb'
import { serve } from '../../examples/storage/serve.mjs'

const writes = new Map()

await serve({
  showsUnsynced: true,
  async open(folder) {
    const db = new Surreal({ engines: createNodeEngines() })
    await db.connect(`surrealkv://${folder}/db?sync=every`, { namespace: 'test', database: 'test' })
    await db.query('DEFINE TABLE IF NOT EXISTS t')
    return db
  },
  read: async (db, key) => writes.get(key) ?? (await db.query(`RETURN t:${key}.v`))[0],
  write: (_, key, text) => writes.set(key, text),
  begin: () => writes.clear(),
  commit: (db) =>
    db.query(
      `BEGIN; ${[...writes].map(([key, text]) => `UPSERT t:${key} SET v = '${text}';`).join(' ')} COMMIT`,
    ),
})
