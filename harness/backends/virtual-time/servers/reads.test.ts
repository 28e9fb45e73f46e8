import { serialize } from 'pg-protocol'
import { expect, test } from 'vitest'
import { isReadRequest } from './reads.ts'

test.each([
  ['SELECT price FROM products WHERE id = $1', true],
  ['SELECT * FROM accounts FOR UPDATE', false],
  ['SELECT * FROM add_job($1)', false],
  ['SELECT 1; DELETE FROM jobs', false],
  [`SELECT ${'a, '.repeat(700)} a FROM jobs`, false],
  ['COMMIT', false],
])('statement %# to PostgreSQL', (text, isRead) => {
  const extended = [serialize.parse({ text }), serialize.bind(), serialize.execute(), serialize.sync()]
  expect([serialize.query(text), Buffer.concat(extended)].map((one) => isReadRequest(one))).toEqual([isRead, isRead])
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

test.each([
  ['SELECT count(*) FROM (SELECT 1 FROM t WHERE (a = 1) AND b IN (2)) AS u', true],
  ['SELECT count(nextval(1))', false],
  ['SELECT jobs.count(1)', false],
  ['SELECT "claim" (1)', false],
  ['SELECT a FROM t LOCK IN SHARE MODE', false],
  ['DELETE FROM t', false],
])('for MySQL, and prepared for PostgreSQL in an earlier request: %s', (text, isRead) => {
  expect(isReadRequest(Buffer.from([text.length + 1, 0, 0, 0, 3, ...Buffer.from(text)]))).toBe(isRead)
  const reads = new Set([''])
  const execution = Buffer.concat([serialize.bind(), serialize.execute(), serialize.sync()])
  expect(isReadRequest(Buffer.concat([serialize.parse({ text }), serialize.sync()]), reads)).toBe(true)
  expect([isReadRequest(execution, reads), isReadRequest(execution)]).toEqual([isRead, false])
})
