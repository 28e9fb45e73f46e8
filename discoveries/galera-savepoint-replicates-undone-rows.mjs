// A row that ROLLBACK TO SAVEPOINT has undone appears on the other nodes.
// Needs `npm install mysql2`, and the URLs of one database on two Galera nodes without a binary log as its arguments.
import { createConnection } from 'mysql2/promise'

const [here, there] = process.argv.slice(2)
const SAVEPOINT = 'SAVEPOINT s; INSERT INTO t VALUES (1); ROLLBACK TO SAVEPOINT s'
const TRANSACTION = `BEGIN; SELECT * FROM t; ${SAVEPOINT}; INSERT INTO t VALUES (2); COMMIT`

/** Runs statements on a new connection, and returns the rows of the last. */
const run = async (url, statements) => {
  const connection = await createConnection(url)
  let result
  for (const statement of statements.split('; ')) result = await connection.query(statement)
  await connection.end()
  return result[0]
}
const read = async (url) =>
  (await run(url, 'SET wsrep_sync_wait = 1; SELECT id FROM t')).map(({ id }) => id)

for (const [name, statements] of [
  ['new connection', TRANSACTION],
  ['control, after an earlier write', `INSERT INTO t VALUES (0); DELETE FROM t; ${TRANSACTION}`],
]) {
  await run(here, 'CREATE OR REPLACE TABLE t (id int PRIMARY KEY)')
  await run(here, statements)
  console.log(`${name}: this node has ${await read(here)}; the other has ${await read(there)}`)
}
