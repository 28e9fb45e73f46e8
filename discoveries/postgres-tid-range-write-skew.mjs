// Two SERIALIZABLE transactions each see an empty table, and each inserts a row. With a TID range scan, both commit.
// Needs `npm install pg`, and the URL of a PostgreSQL database as its argument.
import pg from 'pg'

const COUNT = "SELECT count(*) FROM skew WHERE ctid >= '(0,0)' AND ctid < '(1000,0)'"
const LOCKS = "SELECT FROM pg_locks WHERE mode = 'SIReadLock' AND relation = 'skew'::regclass"
const clients = [new pg.Client(process.argv[2]), new pg.Client(process.argv[2])]
const [first] = clients
const inBoth = async (statement) => {
  for (const client of clients) await client.query(statement)
}

for (const client of clients) await client.connect()
// The control sends the same statements, and only makes the planner choose a sequential scan.
for (const tidScans of ['on', 'off']) {
  await first.query('CREATE TABLE skew (id int)')
  await inBoth(`SET enable_tidscan = ${tidScans}`)
  await inBoth('BEGIN ISOLATION LEVEL SERIALIZABLE')
  await inBoth(COUNT)
  const locks = (await first.query(LOCKS)).rowCount
  await inBoth('INSERT INTO skew VALUES (1)')
  const outcome = await inBoth('COMMIT').then(
    () => 'both commit',
    (error) => `one fails with ${error.code}`,
  )
  console.log(`enable_tidscan = ${tidScans}: ${locks} predicate locks, ${outcome}`)
  await first.query('DROP TABLE skew')
}
for (const client of clients) await client.end()
