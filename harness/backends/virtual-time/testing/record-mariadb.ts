/**
 * Records `mariadb-traffic.json` again: `npx tsx record-mariadb.ts mysql://USER:PASSWORD@127.0.0.1:PORT/DATABASE`.
 * It needs a disposable server, and a user with all privileges.
 */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createConnection } from 'mysql2/promise'
import { record } from './traffic.ts'

const url = new URL(process.argv[2]!)

const parts = await record(Number(url.port), async (port) => {
  const db = await createConnection({ uri: url.href.replace(url.port, String(port)), multipleStatements: true })
  await db.query('CREATE TEMPORARY TABLE t (id SERIAL, n INT, at DATETIME, password TEXT)')
  await db.query('INSERT INTO t (n, `password`)\n  VALUES (?, ?), (?, ?)', [-5, "hunter-1's", null, 'hunter-22'])
  await db.execute('UPDATE t SET at = ?, password = ? WHERE id = ?', [new Date(2020, 1, 3, 4, 5, 6), 'hunter-33', 1])
  await db.execute('SELECT id, n, at, password AS p FROM t WHERE id > ? OR n = ?', [0.5, null])
  await db.query("SELECT n, '?' AS q FROM t; DELETE FROM t WHERE id = 2")
  await db.query('INSERT INTO t (id) VALUES (1)').catch(() => {})
  await db.execute('SELECT nothing').catch(() => {})
  await db.query("CREATE OR REPLACE USER other IDENTIFIED VIA mysql_native_password USING PASSWORD('hunter-44')")
  await db.ping()
  await db.changeUser({ user: 'other', password: 'wrong' }).catch(() => db.destroy())
})
const encoded = parts.map(([way, bytes]) => `${way}${bytes.toString('base64')}`)
writeFileSync(join(import.meta.dirname, 'mariadb-traffic.json'), `${JSON.stringify(encoded, null, 2)}\n`)
