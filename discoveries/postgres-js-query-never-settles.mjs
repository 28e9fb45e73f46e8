// A query never settles if it starts in the error handler of another query whose connection was reset.
// Needs `npm install postgres@3.4.9`, and the URL of a PostgreSQL database without TLS as its argument.
import { connect, createServer } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import postgres from 'postgres'

const url = new URL(process.argv[2])
const database = { host: url.hostname, port: Number(url.port || 5432) }
const clients = []
createServer((client) => {
  const server = connect(database).on('error', () => {})
  client
    .on('error', () => {})
    .pipe(server)
    .pipe(client)
  clients.push(client)
}).listen(7311, '127.0.0.1')
url.host = '127.0.0.1:7311'

const sql = postgres(url.href, { max: 1 })
await sql`SELECT 1`
const retry = sql`SELECT pg_sleep(5)`.catch((error) => {
  console.log(`first query: ${error.code}`)
  return sql`SELECT 2`
})
await sleep(500)
for (const client of clients) client.resetAndDestroy()

const outcome = retry.then(
  () => 'resolved',
  (error) => `rejected with ${error.code}`,
)
console.log(`second query: ${await Promise.race([outcome, sleep(60_000, 'pending after 60 s')])}`)
process.exit()
