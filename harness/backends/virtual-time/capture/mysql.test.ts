/** `testing/record-mariadb.ts` has recorded the conversation, between mysql2 and MariaDB 10.11. */
import { readFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import * as fc from 'fast-check'
import { createConnection } from 'mysql2/promise'
import { expect, test } from 'vitest'
import { propertyRuns } from '../../../../checkers/testing/runs.ts'
import {
  damaged,
  joinBytes,
  listen,
  type Part,
  read,
  readOrGiveUp,
  readStored,
  record,
  splitIntoBytes,
} from '../testing/traffic.ts'

const recorded: readonly string[] = JSON.parse(
  readFileSync(join(import.meta.dirname, '../testing/mariadb-traffic.json'), 'utf8'),
)
const parts = recorded.map((text): Part => [text[0] as Part[0], Buffer.from(text.slice(1), 'base64')])
const login = parts.slice(0, 3)

const packet = (sequence: number, text: string): Buffer =>
  Buffer.concat([Buffer.of(text.length, 0, 0, sequence), Buffer.from(text, 'latin1')])

const UPDATE = 'UPDATE t SET at = ?, password = ? WHERE id = ?'
const SELECT = 'SELECT id, n, at, password AS p FROM t WHERE id > ? OR n = ?'
const CONVERSATION = [
  'connects accepted',
  'CREATE TEMPORARY TABLE t (id SERIAL, n INT, at DATETIME, password TEXT) OK',
  "INSERT INTO t (n, `password`) VALUES (-5, '***********'), (NULL, '*********') OK 2 rows, ID 1",
  `prepares ${UPDATE} prepared`,
  `${UPDATE} [2020-02-03 04:05:06, ***, 1] OK 1 row`,
  `prepares ${SELECT} prepared`,
  `${SELECT} [0.5, NULL] {id: 1, n: -5, at: 2020-02-03 04:05:06, p: ***} {id: 2, n: NULL, at: NULL, p: ***} 2 rows`,
  "SELECT n, '?' AS q FROM t; DELETE FROM t WHERE id = 2 {n: -5, q: ?} {n: NULL, q: ?} 2 rows OK 1 row",
  "INSERT INTO t (id) VALUES (1) ERROR 1062 Duplicate entry '1' for key 'id'",
  "prepares SELECT nothing ERROR 1054 Unknown column 'nothing' in 'SELECT'",
  "CREATE OR REPLACE USER other IDENTIFIED VIA mysql_native_password USING PASSWORD('*********') OK",
  'ping OK',
  "connects ERROR 1045 Access denied for user '*****'@'localhost' (using password: YES)",
].join(' ')

test('statements, parameters, rows and errors are readable, however they are split into packets', () => {
  expect(read(...parts).join(' ')).toBe(CONVERSATION)
  expect(read(...splitIntoBytes(parts)).join(' ')).toBe(CONVERSATION)
})

test('the stored packets have the statements, but no password and nothing of a login but its settings', () => {
  const stored = readStored(...parts)
  expect(`${joinBytes(stored)}`).toContain(UPDATE)
  expect(`${joinBytes(stored)}`).not.toContain('hunter')
  const [first, second] = [stored[1]![1].subarray(36), stored.findLast(([way]) => way === '>')![1].subarray(5)]
  expect(new Set([...first, ...second])).toEqual(new Set([0]))
})

test('a password that a client sends as plain text is neither shown nor stored', () => {
  const plain: Part[] = [
    ...parts.slice(0, 2),
    ['<', packet(2, '\xfemysql_clear_password\0')],
    ['>', packet(3, 'hunter-22\0')],
    parts[2]!,
  ]
  expect(read(...plain)).toEqual(['connects', 'accepted'])
  expect(`${joinBytes(readStored(...plain))}`).not.toContain('hunter')
})

test.each([
  'SELECT 1 /* it\'s */ FROM u WHERE `user_pass` = "hunter-22"',
  "INSERT INTO u (note, password) VALUES ('a, (b)', 'hunter-22')",
  "ALTER USER a IDENTIFIED WITH caching_sha2_password BY 'hunter-22'",
  "SET PASSWORD FOR 'a'@'%' = 'hunter-22'",
])('the secret in %s is masked', (sql) => {
  expect(read(['>', packet(0, `\x03${sql}`)])).toEqual([sql.replace('hunter-22', '*********')])
})

test("the attributes of MySQL 8's statements are skipped", async () => {
  const greeting = Buffer.from(parts[0]![1])
  greeting[greeting.indexOf(0, 5) + 20]! |= 8
  const server = createServer((socket) => {
    socket.on('error', () => {}).write(greeting)
    socket.on('data', ([, , , sequence, command]: Buffer) => {
      if (sequence !== 0 || command !== 22) return void socket.write(packet(sequence! + 1, '\0'.repeat(7)))
      // The prepared statement 1 has no column and one parameter. Its definition follows, and then the end.
      socket.write(packet(1, `\0\x01${'\0'.repeat(5)}\x01${'\0'.repeat(4)}`))
      socket.write(packet(2, `\x03def\0\0\0\x01?\0\0\x0c\x3f${'\0'.repeat(11)}`))
      socket.write(packet(3, '\xfe\0\0\0\0'))
    })
  })
  const talk = await record(await listen(server), async (port) => {
    const db = await createConnection({ host: '127.0.0.1', port })
    await db.query('DO 1')
    await db.query({ sql: 'DO 2', attributes: { trace: 'a' } })
    await db.execute({ sql: 'DO ?', attributes: { trace: 'a' } }, ['b'])
    db.destroy()
  })
  server.close()
  expect(`${joinBytes(talk)}`).toContain('trace')
  expect(read(...talk).join(' ')).toBe('connects accepted DO 1 OK DO 2 OK prepares DO ? prepared DO ? [b] OK')
})

test('a connection that switches to TLS is shown as encrypted', () => {
  const greeting = Buffer.from(parts[0]![1])
  greeting[greeting.indexOf(0, 5) + 15]! |= 8
  const lines = read(['<', greeting], ['>', packet(1, `\0\x08${'\0'.repeat(30)}`)], ['>', Buffer.of(22, 3, 1, 0, 0)])
  expect(lines.at(-1)).toBe('5 encrypted bytes')
})

test('an answer that claims billions of columns ends the decoding of its connection', () => {
  const answer = Buffer.concat([packet(1, '\xfe\xff\xff\xff\xff\0\0\0\0'), packet(2, '\xfc')])
  expect(readOrGiveUp(...login, ['>', packet(0, '\x03DO 1')], ['<', answer]).at(-1)).toBe('18 bytes')
})

test('no damaged packet makes the decoder throw or hang', async () => {
  const property = fc.property(damaged(parts), (other) => void readOrGiveUp(...other))
  await fc.assert(property, { numRuns: propertyRuns(500), endOnFailure: true })
})
