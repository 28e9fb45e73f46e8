import { once } from 'node:events'
import { connect, createServer, type OutgoingHttpHeaders, type ServerHttp2Stream } from 'node:http2'
import { createRequire } from 'node:module'
import { buffer } from 'node:stream/consumers'
import { promisify } from 'node:util'
import { gzipSync } from 'node:zlib'
import * as grpc from '@grpc/grpc-js'
import * as fc from 'fast-check'
import protobuf from 'protobufjs'
import { beforeAll, describe, expect, test } from 'vitest'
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
  toPacket,
} from '../testing/traffic.ts'
import { decodePackets } from './protocols.ts'

const PREFACE = 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'
const hpack = createRequire(import.meta.url)('hpack.js')

/** Returns the request and the answer of each stream. The report pairs them by their connection numbers. */
const readDialogues = (parts: readonly Part[], visible?: readonly string[]): readonly string[] => {
  const streams = new Map<number, [string[], string[]]>()
  for (const { packet, text } of decodePackets(parts.map(toPacket), visible).described) {
    if (packet.connection === 1) continue
    if (!streams.has(packet.connection)) streams.set(packet.connection, [[], []])
    streams.get(packet.connection)![packet.isFromOpener ? 0 : 1].push(text)
  }
  return [...streams.values()].map((ways) => ways.map((texts) => texts.join(' ')).join(' => '))
}

/** Returns the stored bytes with their headers decoded, but not masked. */
const revealStored = (parts: readonly Part[]): string => {
  const stored = readStored(...parts)
  const texts = ['>', '<'].map((way) => {
    const decompressor = hpack.decompressor.create({ table: { maxSize: 4096 } })
    const bytes = joinBytes(stored.filter(([one]) => one === way)).subarray(way === '>' ? PREFACE.length : 0)
    for (let rest = bytes; rest.length > 0; rest = rest.subarray(9 + rest.readUIntBE(0, 3)))
      if (rest[3] === 1) decompressor.write(rest.subarray(9, 9 + rest.readUIntBE(0, 3)))
    decompressor.execute()
    return `${bytes} ${JSON.stringify(Array.from({ length: 100 }, () => decompressor.read()))}`
  })
  return texts.join()
}

const frame = (type: number, flags: number, payload: readonly number[] | Buffer): Buffer =>
  Buffer.concat([Buffer.of(0, payload.length >> 8, payload.length, type, flags, 0, 0, 0, 1), Buffer.from(payload)])

describe('HTTP/2', () => {
  let parts: readonly Part[]
  const dialogues = [
    'POST /slow?api_key=********* authorization: **************** {"n":1} => 201 first',
    'POST /fast authorization: **************** {"password":"*********"} => 404 set-cookie: ************ second',
    expect.stringMatching(/^GET \/long x-long: ~{100}.* => resets the stream with error 2$/),
  ]

  beforeAll(async () => {
    let slow: ServerHttp2Stream
    const server = createServer().on('stream', (stream: ServerHttp2Stream, { ':path': path }) => {
      stream.on('error', () => {}).resume()
      if (path === '/long') stream.close(2)
      else if (path !== '/fast') slow = stream
      else {
        stream.respond({ ':status': 404, 'content-encoding': 'gzip', 'set-cookie': 'id=hunter-22' })
        stream.end(gzipSync('second'))
      }
    })
    parts = await record(await listen(server), async (port) => {
      const session = connect(`http://127.0.0.1:${port}`, { paddingStrategy: 1 })
      const post = (headers: OutgoingHttpHeaders, body: string | Buffer) =>
        buffer(session.request({ ':method': 'POST', authorization: 'Bearer hunter-22', ...headers }).end(body))
      const first = post({ ':path': '/slow?api_key=hunter-22' }, '{"n":1}')
      await post({ ':path': '/fast', 'content-encoding': 'gzip' }, gzipSync('{"password":"hunter-22"}'))
      slow.respond({ ':status': 201 })
      slow.end('first')
      await first
      await once(session.request({ ':path': '/long', 'x-long': '~'.repeat(20_000) }), 'error')
      session.destroy()
    })
    server.close()
  })

  test('each answer is paired with its own request, although a later request is answered first', () => {
    expect(readDialogues(parts)).toEqual(dialogues)
  })

  test('headers share the line of their body, even if that comes in a later packet', () => {
    const lines = read(['>', PREFACE], ['>', frame(1, 4, [0x83, 0x84])], ['>', frame(0, 1, Buffer.from('hi'))])
    expect(lines).toEqual(['POST / hi'])
  })

  test('the text is the same however the frames are split into packets', () => {
    expect(readDialogues(splitIntoBytes(parts))).toEqual(dialogues)
  })

  test('a connection is recognized if its server speaks first', () => {
    const settings = Buffer.of(0, 0, 0, 4, 0, 0, 0, 0, 0)
    expect(readDialogues([['<', settings], ...parts])).toEqual(dialogues)
  })

  test('a connection may switch to it from HTTP/1', () => {
    const upgrade = 'connection: upgrade\r\nupgrade: h2c\r\n\r\n'
    const answer = Buffer.concat([Buffer.from(`HTTP/1.1 101 OK\r\n${upgrade}`), frame(1, 5, [0x88])])
    const lines = read(['>', `GET / HTTP/1.1\r\n${upgrade}`], ['<', answer], ['>', PREFACE])
    expect(lines).toEqual(['GET / upgrade: h2c', '101 OK upgrade: h2c 200'])
  })

  test('the stored frames have the headers, but no secret', () => {
    expect(revealStored(parts)).toContain('"/slow?api_key=*********"')
    expect(revealStored(parts)).not.toContain('hunter')
    expect(joinBytes(readStored(...parts)).includes(gzipSync('{"password":"hunter-22"}'))).toBe(false)
  })

  test.each([
    ['are cut off', frame(1, 4, Buffer.from('\0\x01a\x09hunter-22!')).subarray(0, -1)],
    ['are invalid', frame(1, 4, Buffer.from('\xff\x7f\0\x01a\x09hunter-22', 'latin1'))],
    ['expand too much', frame(1, 4, Buffer.from(`\x40\x01a\x09hunter-22${'\xbe'.repeat(20_000)}`, 'latin1'))],
  ])('headers that %s are neither shown nor stored', (_, bytes) => {
    const hostile: Part[] = [
      ['>', PREFACE],
      ['>', bytes],
    ]
    expect(`${read(...hostile)} ${joinBytes(readStored(...hostile))}`).not.toContain('hunter')
  })

  test('no damaged frame makes the decoder throw or hang', async () => {
    const property = fc.property(damaged(parts), (other) => void readOrGiveUp(...other))
    await fc.assert(property, { numRuns: propertyRuns(100), endOnFailure: true })
  })
})

describe('gRPC', () => {
  const schema = `syntax = "proto3";
    message Lease { int64 id = 1; double share = 2; }
    message Put { string key = 1; string value = 2; Lease lease = 3; }`
  const type = protobuf.parse(schema).root.lookupType('Put')
  const encode = (value: object): Buffer => Buffer.from(type.encode(value).finish())
  const decode = (bytes: Buffer): object => type.decode(bytes)

  const recordCalls = async (compression: grpc.compressionAlgorithms): Promise<readonly Part[]> => {
    const server = new grpc.Server()
    const put: grpc.handleUnaryCall<{ key?: string }, object> = ({ request: { key } }, answer) =>
      key === 'gone' ? answer({ code: grpc.status.NOT_FOUND, details: 'no such key' }) : answer(null, { value: 'done' })
    const calls = [
      ['/etcdserverpb.KV/Put', { key: 'price', value: 'event-3', lease: { id: -7, share: 0.5 } }],
      ['/etcdserverpb.KV/Put', { key: 'gone' }],
      ['/etcdserverpb.KV/Put', { key: 'db/password', value: 'hunter-22' }],
      ['/etcdserverpb.Auth/Authenticate', { key: 'root', value: 'hunter-33' }],
    ] as const
    for (const [path] of calls) server.register(path, put, encode, decode, 'unary')
    const port = await promisify(server.bindAsync.bind(server))('127.0.0.1:0', grpc.ServerCredentials.createInsecure())
    const parts = await record(port, async (proxy) => {
      const options = { 'grpc.default_compression_algorithm': compression, 'grpc.enable_http_proxy': 0 }
      const client = new grpc.Client(`127.0.0.1:${proxy}`, grpc.credentials.createInsecure(), options)
      const metadata = grpc.Metadata.fromHttp2Headers({ token: 'hunter-44' })
      for (const [path, request] of calls)
        await new Promise((done) => client.makeUnaryRequest(path, encode, decode, request, metadata, done))
      client.close()
    })
    server.forceShutdown()
    return parts
  }

  test.each(['identity', 'gzip', 'deflate'] as const)(
    'calls with %s show their methods, fields and statuses, but no secret',
    async (name) => {
      const parts = await recordCalls(grpc.compressionAlgorithms[name])
      const [put, ok] = ['etcdserverpb.KV/Put token: *********', '{2: "done"} grpc-status: OK']
      expect(readDialogues(parts)).toEqual([
        `${put} {1: "price", 2: "event-3", 3: {1: -7, 2: 0.5}} => ${ok}`,
        `${put} {1: "gone"} => grpc-status: NOT_FOUND no such key`,
        `${put} {1: "db/password", 2: ***} => ${ok}`,
        'etcdserverpb.Auth/Authenticate token: ********* 17 bytes => 6 bytes grpc-status: OK',
      ])
      expect(revealStored(parts)).toContain('event-3')
      expect(revealStored(parts)).not.toContain('hunter')
    },
  )

  test("of an application's strings, the text and the stored frames keep only the values of its calls", async () => {
    const parts = await recordCalls(grpc.compressionAlgorithms.gzip)
    expect(readDialogues(parts, ['event-3'])[0]).toContain('{1: 5 bytes, 2: "event-3", 3: {1: -7, 2: 0.5}}')
    const { packets } = decodePackets(parts.map(toPacket), ['event-3'])
    expect(`${packets.map(({ bytes }) => bytes)}`).not.toMatch(/price|hunter/)
  })

  test('no damaged message makes the decoder throw or hang', async () => {
    const property = fc.property(
      damaged(await recordCalls(grpc.compressionAlgorithms.identity)),
      (other) => void readOrGiveUp(...other),
    )
    await fc.assert(property, { numRuns: propertyRuns(300), endOnFailure: true })
  })
})
