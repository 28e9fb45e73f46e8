import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import * as fc from 'fast-check'
import { serialize } from 'pg-protocol'
import { describe, expect, test } from 'vitest'
import { propertyRuns } from '../../../../checkers/testing/runs.ts'
import { MESSAGE_LOG, PCAP_FILE } from '../../../../results/report/message-lines.ts'
import { addGivenVariables, addSecret } from '../../../base/secrets.ts'
import { withTempFolder } from '../../../base/temp-folder.ts'
import { importBuilt } from '../../../testing/built.ts'
import { mutatedText } from '../../../testing/mutations.ts'
import { type Part, read, readOrGiveUp, readStored, splitIntoBytes, toPacket } from '../testing/traffic.ts'
import { maskBytes, maskPackets, trimMasks } from './masking.ts'
import type { Packet } from './packet.ts'
import { formatPcap } from './pcap.ts'
import { decodePackets } from './protocols.ts'

const fromServer = (type: string, ...body: readonly (string | readonly number[])[]): Buffer => {
  const bytes = Buffer.concat(body.map((part) => Buffer.from(part as string)))
  return Buffer.concat([Buffer.from(type), Buffer.from([0, 0, 0, bytes.length + 4]), bytes])
}

const bindTo = (text: string): readonly Part[] => [
  ['>', serialize.parse({ text })],
  ['>', serialize.bind({ values: ['user-1', 'hunter-22'] })],
]

const postgres: readonly Part[] = [
  ['>', serialize.requestSsl()],
  ['<', 'N'],
  ['>', serialize.startup({ user: 'app' })],
  ['>', serialize.parse({ name: 'q', text: 'SELECT id\n  FROM t WHERE k = $1' })],
  ['>', serialize.bind({ statement: 'q', values: ['a', null, Buffer.from([0, 0, 1, 2])] })],
  ['<', fromServer('T', [0, 1], 'id\0', Array(18).fill(0))],
  ['<', Buffer.concat([fromServer('D', [0, 1, 0, 0, 0, 2], '17'), fromServer('C', 'SELECT 1\0')])],
  ['>', serialize.query('COMMIT')],
  ['<', fromServer('E', 'C40001\0Mcould not serialize\0\0')],
]

describe('a connection is readable', () => {
  test('with HTTP, without the routine headers', () => {
    const request = 'POST /orders HTTP/1.1\r\nHost: api\r\nIdempotency-Key: 7\r\nContent-Length: 8\r\n\r\n{"n":\n5}'
    expect(
      read(
        ['>', request],
        ['<', 'HTTP/1.1 201 Created\r\nTransfer-Encoding: chunked\r\n\r\n2\r\n{}\r\n0\r\n\r\n'],
        ['>', 'HEAD / HTTP/1.1\r\n\r\nGET /a HTTP/1.1\r\n\r\n'],
        ['<', 'HTTP/1.1 200 OK\r\nContent-Length: 99\r\n\r\nHTTP/1.1 404 Not Found\r\nContent-Length: 0\r\n\r\n'],
        ['<', ''],
      ),
    ).toEqual([
      'POST /orders Idempotency-Key: 7 {"n": 5}',
      '201 Created {}',
      'HEAD / GET /a',
      '200 OK 404 Not Found',
      'resets the connection',
    ])
  })

  test('with a WebSocket, without the secrets that its client has scrambled', () => {
    const upgrade = 'Connection: Upgrade\r\nUpgrade: websocket\r\n\r\n'
    const key = [1, 2, 3, 4]
    const login = Buffer.from('{"password":"hunter-22"}').map((byte, at) => byte ^ key[at % 4]!)
    const frame = Buffer.of(0x81, 0x80 + login.length, ...key, ...login)
    const long = 'x'.repeat(256)
    expect(
      read(
        ['>', `GET / HTTP/1.1\r\n${upgrade}`],
        ['<', Buffer.from(`HTTP/1.1 101 OK\r\n${upgrade}\x81\x02hi`, 'latin1')],
        ['>', frame.subarray(0, 3)],
        ['>', frame.subarray(3)],
        ['<', Buffer.from(`\x81\x7e\x01\x00${long}\x89\x00\xc1\x02ab`, 'latin1')],
      ),
    ).toEqual([
      'GET / Upgrade: websocket',
      '101 OK Upgrade: websocket hi',
      '{"password":"*********"}',
      `${long} ping 2 compressed bytes`,
    ])
  })

  test('with a WebSocket, whose compressed messages are not stored', () => {
    const answer = Buffer.from(`HTTP/1.1 101 OK\r\n${UPGRADE}\x41\x03abc\x80\x03def\x81\x02hi`, 'latin1')
    const stored = readStored(['>', `GET / HTTP/1.1\r\n${UPGRADE}`], ['<', answer]).at(-1)![1]
    expect(stored.toString('latin1')).toContain('\x41\x03\0\0\0\x80\x03\0\0\0\x81\x02hi')
  })

  test('with PostgreSQL', () => {
    expect(read(...postgres)).toEqual([
      'connects',
      'SELECT id FROM t WHERE k = $1 [a, NULL, 258]',
      '{id: 17} SELECT 1',
      'COMMIT',
      'ERROR 40001 could not serialize',
    ])
  })

  test('however its messages are split into packets', () => {
    const http: readonly Part[] = [GET, ['<', 'HTTP/1.1 204 Done\r\n\r\n']]
    const redis: readonly Part[] = [
      ['>', '*1\r\n$4\r\nPING\r\n'],
      ['<', '$2\r\n\u00e9\r\n'],
    ]
    for (const parts of [postgres, postgres.slice(2), http, redis])
      expect(read(...splitIntoBytes(parts)).join(' ')).toBe(read(...parts).join(' '))
  })

  test('with Redis', () => {
    const set = '*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$2\r\n20\r\n'
    expect(read(['>', set], ['<', '+OK\r\n*2\r\n:1\r\n$-1\r\n-ERR no\r\n'])).toEqual(['SET k 20', 'OK [1, nil] ERR no'])
  })

  test('as strings, if its protocol is unknown or changes', () => {
    expect(read(['>', '\0\u0003put\u0001key-7\0'], ['<', '\0\u0001'])).toEqual(['put · key-7', '2 bytes'])
    expect(read(postgres[0]!, ['<', 'S'], ['>', Buffer.of(22, 3, 1, 0, 0)])).toEqual(['S', '5 encrypted bytes'])
  })
})

test('no bytes make a protocol throw', async () => {
  const starts = fc.constantFrom<readonly Part[]>(
    postgres,
    [['>', 'GET / HTTP/1.1\r\n\r\n']],
    [['>', '*1\r\n$1\r\na\r\n']],
  )
  const noise = fc.array(
    fc.tuple(
      fc.constantFrom('>', '<'),
      fc.uint8Array().map((bytes) => Buffer.from(bytes)),
    ),
  )
  await fc.assert(fc.property(starts, noise, (start, rest) => void read(...start, ...rest)))
})

const GET: Part = ['>', 'GET / HTTP/1.1\r\n\r\n']
const CHUNKED = 'HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n'
const UPGRADE = 'connection: upgrade\r\nupgrade: websocket\r\n\r\n'

test.each<[string, readonly Part[]]>([
  ['a negative length', [GET, ['<', 'HTTP/1.1 200 OK\r\ncontent-length: -40\r\n\r\nabc']]],
  ['a negative chunk', [GET, ['<', `${CHUNKED}-6\r\nabc`]]],
  ['an error without its end', [...postgres.slice(0, 3), ['<', fromServer('E', 'Sabc')]]],
])('an answer with %s is shown as strings', (_, parts) => {
  expect(readOrGiveUp(...parts).at(-1)).toContain('abc')
})

test('no damaged conversation makes a protocol throw or hang', async () => {
  const conversations: readonly (readonly Part[])[] = [
    postgres,
    [GET, ['<', 'HTTP/1.1 200 OK\r\ncontent-length: 40\r\n\r\nabc'], GET],
    [GET, ['<', `${CHUNKED}6\r\nabcdef\r\n0\r\n\r\n`]],
    [
      ['>', `GET / HTTP/1.1\r\n${UPGRADE}`],
      ['<', `HTTP/1.1 101 OK\r\n${UPGRADE}\x01\x02hi`],
    ],
    [
      ['>', '*1\r\n$1\r\na\r\n'],
      ['<', '%1\r\n$1\r\nk\r\n*2\r\n:1\r\n=5\r\ntxt:a\r\n'],
    ],
  ]
  const damage = ([way, bytes]: Part): fc.Arbitrary<Part> =>
    mutatedText(Buffer.from(bytes).toString('latin1')).map((text) => [way, Buffer.from(text, 'latin1')])
  const damaged = conversations.flatMap((parts) =>
    parts.map((part, at) => damage(part).map((other) => parts.with(at, other))),
  )
  const property = fc.property(fc.oneof(...damaged), (parts) => void readOrGiveUp(...parts))
  await fc.assert(property, { numRuns: propertyRuns(1000), endOnFailure: true })
})

describe('a capture', () => {
  /** Saves a capture of these packets with the built code, which can start a thread. */
  const save = (...parts: readonly Part[]) =>
    withTempFolder(async (folder) => {
      const { Capture } = await importBuilt<typeof import('./capture.ts')>('backends/virtual-time/capture/capture')
      const listen = (event: string, hear: (packet: Packet, at: number) => void): void => {
        if (event === 'packet') for (const part of parts) hear(toPacket(part), 1e9)
      }
      const capture = new Capture({ send: () => {}, listen, startDate: new Date(0) } as never)
      await capture.attach({} as never, ['a', 'b']).saveTraffic!(folder)
      const log = readFileSync(join(folder, MESSAGE_LOG), 'utf8')
      return { log, hasPcap: existsSync(join(folder, PCAP_FILE)) }
    })

  test('saves its packets as text and for Wireshark', async () => {
    expect(await save(GET)).toEqual({
      log: expect.stringMatching(/a -> b .* GET \/\n$/),
      hasPcap: true,
    })
  })

  test('masks a secret that schism knows after it has decompressed it', async () => {
    const built = await importBuilt<typeof import('../../../base/secrets.ts')>('base/secrets')
    built.addSecret('known-hunter-22')
    const head = 'HTTP/1.1 200 OK\r\ncontent-encoding: gzip\r\n\r\n'
    const { log } = await save(GET, ['<', Buffer.concat([Buffer.from(head), gzipSync('it is known-hunter-22')])])
    expect(log).toContain('200 OK it is ***************\n')
  })

  test('survives an answer that makes a parser use all memory', async () => {
    expect(await save(['>', '*1\r\n$1\r\na\r\n'], ['<', '*1000000\r\n'.repeat(500)])).toEqual({
      log: expect.stringContaining('decoding them took too much memory'),
      hasPcap: false,
    })
  })
})

test.each<[string, string | Buffer]>([
  ['a header', 'GET / HTTP/1.1\r\nAuthorization: Bearer hunter-22\r\n\r\n'],
  ['a cookie', 'HTTP/1.1 200 OK\r\nSet-Cookie: id=hunter-22\r\n\r\n'],
  ['a query', 'GET /?a=1&api_key=hunter-22 HTTP/1.1\r\n\r\n'],
  ['a form', 'password=hunter-22&user=a'],
  ['JSON in JSON', JSON.stringify(JSON.stringify({ secret_key: 'hunter-22' }))],
  ['SQL', "CREATE ROLE r PASSWORD 'hunter-22'"],
  ['a field of Redis', '$8\r\npassword\r\n$9\r\nhunter-22\r\n'],
  ['JSON', '{"user": "a", "password": "hunter-22"}'],
  ['Redis', '*3\r\n$4\r\nAUTH\r\n$3\r\napp\r\n$9\r\nhunter-22\r\n'],
  ['PostgreSQL', serialize.password('hunter-22')],
  ['any bytes, if schism knows it', '\0\u0001known-hunter-22\0'],
])('a secret in %s is masked across packets, and keeps its length', (_, text) => {
  addSecret('known-hunter-22')
  const bytewise = [...Buffer.from(text)].map((byte) => toPacket(['>', Buffer.of(byte)]))
  const masked = Buffer.concat(maskPackets(bytewise).map(({ bytes }) => bytes))
  expect(masked.toString()).not.toContain('hunter')
  expect(masked).toHaveLength(text.length)
})

test.each<[string, readonly Part[]]>([
  ['an insert', bindTo('INSERT INTO users (name, "password_hash") VALUES ($1, $2)')],
  ['a comparison', bindTo('SELECT 1 FROM users WHERE name = $1 AND u."password" = $2')],
  [
    'a row',
    [
      ['<', fromServer('T', [0, 1], 'secret\0', Array(18).fill(0))],
      ['<', fromServer('D', [0, 1, 0, 0, 0, 9], 'hunter-22')],
    ],
  ],
])('the value of a secret column in %s is masked in all packets', (_, parts) => {
  const elsewhere = { ...toPacket(['>', 'echo hunter-22 for user-1']), connection: 2 }
  const captured = [...postgres.slice(0, 3), ...parts].map(toPacket)
  const { packets, described } = decodePackets([elsewhere, ...captured])
  expect(formatPcap(packets).toString()).not.toContain('hunter')
  expect(described[0]!.text).toBe('echo ********* for user-1')
})

test('masking leaves the next message alone', () => {
  const queries = Buffer.concat([serialize.query("SELECT '/x?token=1'"), serialize.query('COMMIT')])
  expect(read(...postgres.slice(0, 3), ['>', queries]).at(-1)).toBe("SELECT '/x?token=*' COMMIT")
})

test('a long prepared statement does not multiply', () => {
  const binds = Buffer.concat(Array(400).fill(serialize.bind({ statement: 'q' })))
  const parse = serialize.parse({ name: 'q', text: 'x'.repeat(500_000) })
  expect(read(...postgres.slice(0, 3), ['>', parse], ['>', binds]).at(-1)).toHaveLength(2000)
})

test('keys and fencing tokens are not masked', () => {
  const bytes = Buffer.from('POST / HTTP/1.1\r\nIdempotency-Key: a-1\r\n\r\n{"key":"a-1","token":"34"}')
  expect(maskBytes(bytes)).toEqual(bytes)
})

test('the pcap file has each stream without gaps, also if a packet is too long for IP', () => {
  const long = Buffer.alloc(65_536, 'x')
  const lost = { ...toPacket(['>', 'lost']), loss: 'timed out' }
  const file = formatPcap([toPacket(['>', long]), toPacket(['<', 'ok']), lost])
  const segments = []
  for (let at = 24; at < file.length; at += 16 + file.readUInt32BE(at + 8)) {
    const ip = file.subarray(at + 16)
    const [seq, ack] = [ip.readUInt32BE(24), ip.readUInt32BE(28)]
    segments.push([ip.subarray(12, 16).join('.'), ip.readUInt16BE(20), seq, ack, ip.readUInt16BE(2) - 40])
  }
  expect(segments).toEqual([
    ['10.0.0.1', 40_000, 0, 0, 65_495],
    ['10.0.0.1', 40_000, 65_495, 0, 41],
    ['10.0.0.2', 80, 0, 65_536, 2],
  ])
})

test("of an application's unknown protocol, the text and the file for Wireshark keep only the values of its calls", () => {
  const sent = toPacket(['>', '\x02password\x00marker\x00\x02id\x00event-12\x00'])
  const { packets, described } = decodePackets([sent], ['event-1', 'event-12', 'event-3'])
  expect(described.map(({ text }) => text)).toEqual(['event-12'])
  expect(formatPcap(packets).toString()).toContain('event-12')
  expect(formatPcap(packets).toString()).not.toContain('marker')
})

test('the token of a cookie is also masked where it has no name, even before it is set', () => {
  const token = 'k3Jd8sLq0ZpX7vBn2RtY5wEe'
  const parts: Part[] = [
    ['>', `store ${token} in sessions_of_all_the_users`],
    ['<', `HTTP/1.1 200 OK\r\nset-cookie: sessions_of_all_the_users=${token}.signature\r\n\r\n`],
  ]
  expect(`${maskPackets(parts.map(toPacket))[0]!.bytes}`).toMatch(/^store \*{24} in sessions_of_all_the_users$/)
})

test('a variable is masked by its name, and a short token of a login wherever it travels', () => {
  addGivenVariables({ HOOK: 'http://chat/services/T01/q8Zr2LmX0pW4', STRIPE_SK: 'w9Qr7ZpK31aB' })
  const parts: readonly Part[] = [
    ['>', 'POST /services/T01/q8Zr2LmX0pW4 HTTP/1.1\r\nx-account: w9Qr7ZpK31aB\r\n\r\n'],
    ['<', 'HTTP/1.1 200 OK\r\nContent-Length: 22\r\n\r\n{"token":"k3Jd92Lq0x"}'],
    ['>', 'GET /users/k3Jd92Lq0x HTTP/1.1\r\n\r\n'],
  ]
  expect(read(...parts).map(trimMasks)).toEqual([
    'POST {env:HOOK:path} x-account: *STRIPE_SK**',
    '200 OK {"token":"**********"}',
    'GET /users/**********',
  ])
})
