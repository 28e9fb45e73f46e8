import { DatabaseSync } from '@dolthub/doltlite'
import { serve } from '../../examples/storage/serve.mjs'

await serve({
  showsUnsynced: true,
  open(folder) {
    const db = new DatabaseSync(`${folder}/db`)
    db.exec('PRAGMA synchronous = FULL')
    db.exec('CREATE TABLE IF NOT EXISTS t (k INTEGER PRIMARY KEY, v TEXT)')
    return db
  },
  read: (db, key) => db.prepare('SELECT v FROM t WHERE k = ?').all(key)[0]?.v,
  write: (db, key, text) => db.prepare('INSERT OR REPLACE INTO t VALUES (?, ?)').run(key, text),
  begin: (db) => db.exec('BEGIN TRANSACTION'),
  commit: (db) => db.exec('COMMIT'),
  rollback: (db) => db.exec('ROLLBACK'),
})
