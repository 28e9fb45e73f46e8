import { Connection, Database } from '@ladybugdb/core'
import { serve } from '../../examples/storage/serve.mjs'

const run = async (db, query) => (await db.query(query)).getAll()

await serve({
  showsUnsynced: true,
  async open(folder) {
    // A checkpoint follows every 30 kB of log. The last argument, throwOnWalReplayFailure, accepts a torn log.
    const db = new Connection(
      new Database(`${folder}/db`, 2 ** 27, true, false, 2 ** 30, true, 30000, false),
    )
    await run(db, 'CREATE NODE TABLE IF NOT EXISTS T (k INT64 PRIMARY KEY, v STRING)')
    return db
  },
  read: async (db, key) => (await run(db, `MATCH (t:T {k: ${key}}) RETURN t.v AS v`))[0]?.v,
  write: (db, key, text) => run(db, `MERGE (t:T {k: ${key}}) SET t.v = '${text}'`),
  begin: (db) => run(db, 'BEGIN TRANSACTION'),
  commit: (db) => run(db, 'COMMIT'),
  rollback: (db) => run(db, 'ROLLBACK'),
})
