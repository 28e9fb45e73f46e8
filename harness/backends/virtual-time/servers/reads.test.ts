import { serialize } from 'pg-protocol'
import { expect, test } from 'vitest'
import { isReadRequest } from './reads.ts'

test.each([
  ['SELECT price FROM products WHERE id = $1', true],
  ['SELECT * FROM accounts FOR UPDATE', false],
  ['SELECT * FROM add_job($1)', false],
  ['SELECT 1; DELETE FROM jobs', false],
  [`SELECT ${'a, '.repeat(300)} a FROM jobs`, false],
  ['COMMIT', false],
])('statement %# to PostgreSQL', (text, isRead) => {
  const extended = [serialize.parse({ text }), serialize.bind(), serialize.execute(), serialize.sync()]
  expect([serialize.query(text), Buffer.concat(extended)].map(isReadRequest)).toEqual([isRead, isRead])
})

test.each([
  ['GET /orders HTTP/1.1\r\n\r\n', true],
  ['POST /orders HTTP/1.1\r\n\r\n', false],
  ['*2\r\n$3\r\nget\r\n$1\r\na\r\n', true],
  ['*2\r\n$6\r\ngetdel\r\n$1\r\na\r\n', false],
  ['*2\r\n$3\r\nget\r\n$1\r\na\r\n*2\r\n$3\r\ndel\r\n$1\r\na\r\n', false],
  ['', false],
])('%j is a read: %s', (text, isRead) => {
  expect(isReadRequest(Buffer.from(text))).toBe(isRead)
})
