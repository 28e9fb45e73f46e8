// Two caches listen on one channel. Each reloads at a notification, and after a reconnection.
import pg from 'pg'
import { load, retry, serve } from './service.js'

const { default: postgres } = await load('postgres')
const address = { host: 'db', user: 'postgres' }
const pool = new pg.Pool({ ...address, connectionTimeoutMillis: 2000, query_timeout: 2000 })
pool.on('error', () => {})
await retry(() => pool.query('CREATE TABLE IF NOT EXISTS events (id text)'))
const sql = postgres({ ...address, connect_timeout: 2, keep_alive: 1, backoff: () => 0.5 })

const createCache = async (query) => {
  const cache = { rows: [] }
  let [begun, stored] = [0, 0]
  const reload = async () => {
    const nth = ++begun
    const { rows } = await retry(() => pool.query(query))
    if (nth > stored) [cache.rows, stored] = [rows, nth]
  }
  await retry(() => sql.listen('changes', reload, reload))
  return cache
}

const events = await createCache('SELECT id FROM events')
const count = await createCache('SELECT count(*) FROM events')
const INSERT = "WITH added AS (INSERT INTO events VALUES ($1)) SELECT pg_notify('changes', '')"

serve({
  'POST /events': async ({ id }) => (await pool.query(INSERT, [id])).rowCount,
  'GET /events': () => events.rows.map(({ id }) => id),
  'GET /count': () => count.rows[0],
})
