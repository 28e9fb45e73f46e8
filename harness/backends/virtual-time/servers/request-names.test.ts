import { serialize } from 'pg-protocol'
import { expect, test } from 'vitest'
import { addPasswordsIn } from '../../../base/secrets.ts'
import { nameRequest } from './request-names.ts'

test.each([
  ['POST /charges HTTP/1.1\r\nhost: payments\r\n\r\n', 'POST /charges'],
  ['PUT /api/v1/user-settings/17?token=abc HTTP/1.1\r\n\r\n', 'PUT /api/v1/user-settings/:id'],
  ['GET /reset/XkqPzLmWvRtYbNcDfGhJ HTTP/1.1\r\n\r\n', 'GET /reset/:id'],
  ['A\0\0\0\x12\0\0\0\nchanges\0x\0', 'NOTIFY changes'],
])('the request %j is called %s', (text, name) => {
  expect(nameRequest(Buffer.from(text), 'unused')).toBe(name)
})

test.each([
  ['INSERT INTO orders (key, amount) VALUES ($1, $2)', 'INSERT INTO orders'],
  ['/* app */ update "public"."orders" set state = $1', 'UPDATE public.orders'],
  ["SELECT 'from me', a FROM `jobs` WHERE b = 1", 'SELECT … FROM jobs'],
  ['WITH gone AS (DELETE FROM outbox RETURNING *) SELECT * FROM gone', 'DELETE FROM outbox'],
])('the statement %j is called %s, for PostgreSQL and for MySQL', (text, name) => {
  const mysql = Buffer.concat([Buffer.from([text.length + 1, 0, 0, 0, 3]), Buffer.from(text)])
  const packets = [serialize.query(text), serialize.parse({ name: 's1', text }), mysql]
  expect(packets.map((packet) => nameRequest(packet, 'unused'))).toEqual([name, name, name])
})

test.each([
  ['COMMIT after INSERT INTO orders key amount VALUES #12ab', 'COMMIT after INSERT INTO orders'],
  ['evalsha bull orders wait bull orders active #7692', 'evalsha bull orders wait bull orders'],
  ['about 96 bytes', 'about 96 bytes'],
])('another request with the words %j is called %s', (words, name) => {
  expect(nameRequest(serialize.query('COMMIT'), words)).toBe(name)
})

test('a secret in a path stays out of the name', () => {
  addPasswordsIn('redis://user:opensesame@host')
  expect(nameRequest(Buffer.from('POST /hooks/opensesame HTTP/1.1\r\n\r\n'), 'POST hooks')).toBe('POST hooks')
})
