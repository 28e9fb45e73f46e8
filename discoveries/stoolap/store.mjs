import stoolap from '@stoolap/node'
import { serve } from '../../examples/storage/serve.mjs'

const read = (db, key) => db.queryOneSync('SELECT v FROM t WHERE k = $1', [key])?.v

await serve({
  showsUnsynced: true,
  async open(folder) {
    const db = await stoolap.Database.open(`${folder}/db?sync_mode=full&checkpoint_interval=1`)
    db.execSync('CREATE TABLE IF NOT EXISTS t (k INTEGER PRIMARY KEY, v TEXT)')
    return db
  },
  read,
  write: (db, key, text) =>
    db.executeSync(
      read(db, key) ? 'UPDATE t SET v = $2 WHERE k = $1' : 'INSERT INTO t VALUES ($1, $2)',
      [key, text],
    ),
  begin: (db) => db.execSync('BEGIN TRANSACTION'),
  commit: (db) => db.execSync('COMMIT'),
  rollback: (db) => db.execSync('ROLLBACK'),
})
