// Usage: npm install agenda@6.2.6 @agendajs/postgres-backend@3.0.6 pg
//        node lost-connection-crashes.mjs POSTGRES_URL [control]
// PostgreSQL ends Agenda's LISTEN connection. Only the control also listens for errors of the notification channel.
import { setTimeout as sleep } from 'node:timers/promises'
import { PostgresBackend } from '@agendajs/postgres-backend'
import { Agenda } from 'agenda'
import pg from 'pg'

const [connectionString, control] = process.argv.slice(2)
const log = (error) => console.log(`handled: ${error.message}`)
const pool = new pg.Pool({ connectionString }).on('error', log)
const backend = new PostgresBackend({ pool })
const agenda = new Agenda({ backend }).on('error', log)
if (control) backend.notificationChannel.on('error', log)
await agenda.start()

const LISTENERS = `pg_stat_activity WHERE datname = current_database() AND query LIKE 'LISTEN%'`
await pool.query(`SELECT pg_terminate_backend(pid) FROM ${LISTENERS}`)
await sleep(5000)
const { rowCount } = await pool.query(`SELECT FROM ${LISTENERS}`)
console.log(`the process is alive; connections that listen: ${rowCount}`)
process.exit(0)
