import { brotliCompressSync, deflateRawSync, deflateSync, gzipSync } from 'node:zlib'
import { expect, test } from 'vitest'
import { joinBytes, type Part, read, readStored, splitIntoBytes, toPacket } from '../testing/traffic.ts'
import { decodePackets } from './protocols.ts'

const GET: Part = ['>', 'GET / HTTP/1.1\r\n\r\n']
const BODY = '{"id":"event-3","access_token":"hunter-22"}'
const SHOWN = '200 OK {"id":"event-3","access_token":"*********"}'

const answer = (encoding: string, body: Buffer, framing = `content-length: ${body.length}\r\n`): Part => [
  '<',
  Buffer.concat([Buffer.from(`HTTP/1.1 200 OK\r\nContent-Encoding: ${encoding}\r\n${framing}\r\n`), body]),
]

test.each([
  ['gzip', gzipSync(BODY)],
  ['gzip', gzipSync(BODY, { level: 0 })],
  ['deflate', deflateSync(BODY)],
  ['deflate', deflateRawSync(BODY)],
  ['br', brotliCompressSync(BODY)],
])('body %#, with %s, is shown without its secret, and stored as zeros', (encoding, body) => {
  expect(read(GET, answer(encoding, body))).toEqual(['GET /', SHOWN])
  expect(read(GET, ...splitIntoBytes([answer(encoding, body)])).join(' ')).toBe(`GET / ${SHOWN}`)
  expect(readStored(GET, answer(encoding, body))[1]).toEqual(answer(encoding, Buffer.alloc(body.length)))
})

test('a compressed body is shown if it comes in chunks, or ends with its connection', () => {
  const body = gzipSync(BODY)
  const chunks = [body.subarray(0, 20), body.subarray(20), Buffer.alloc(0)].map(
    (part) => `${part.length.toString(16)}\r\n${part.toString('latin1')}\r\n`,
  )
  const chunked = answer('gzip', Buffer.from(chunks.join(''), 'latin1'), 'transfer-encoding: chunked\r\n')
  expect(read(GET, chunked)[1]).toBe(SHOWN)
  expect(read(GET, ...splitIntoBytes([answer('gzip', body, '')])).join(' ')).toBe(`GET / ${SHOWN}`)
})

test.each([
  ['is cut off', 'gzip', gzipSync(BODY).subarray(0, -9)],
  ['has an unknown encoding', 'zstd', Buffer.from(BODY)],
  ['expands too much with gzip', 'gzip', gzipSync(Buffer.alloc(2 ** 23))],
  ['expands too much with br', 'br', brotliCompressSync(Buffer.alloc(2 ** 23))],
])('a body that %s is neither shown nor stored, and the next message is readable', (_, encoding, body) => {
  const parts = [GET, answer(encoding, body), GET, answer('gzip', gzipSync(BODY))]
  expect(read(...parts)).toEqual(['GET /', `200 OK ${body.length} compressed bytes`, 'GET /', SHOWN])
  expect(joinBytes(readStored(...parts)).includes(body)).toBe(false)
})

test('after many bombs, nothing more is decompressed', () => {
  const bomb = answer('gzip', gzipSync(Buffer.alloc(2 ** 23)))
  expect(read(GET, ...Array(64).fill(bomb), answer('gzip', gzipSync(BODY))).at(-1)).toContain('compressed bytes')
})

test('a token is masked in plain bytes if only a compressed body names it, and the other way round', () => {
  const [first, second] = ['k3Jd8sLq0ZpX7vBn2RtY5wEe', 'Zx81mQp0Lr5TgV7cHn3WbY6u']
  const plain = { ...toPacket(['>', `${first} {"jwt":"${second}"}`]), connection: 2 }
  const compressed = [GET, answer('gzip', gzipSync(`${second} {"jwt":"${first}"}`))].map(toPacket)
  const { described, packets } = decodePackets([plain, ...compressed])
  const masked = `${'*'.repeat(24)} {"jwt":"${'*'.repeat(24)}"}`
  expect(described.map(({ text }) => text)).toEqual([masked, 'GET /', `200 OK ${masked}`])
  expect(`${packets[0]!.bytes}`).toBe(masked)
})
