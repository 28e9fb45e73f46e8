/** Records and decodes the bytes of one connection, for the tests of the capture. */
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Server } from 'node:net'
import { createContext, runInContext } from 'node:vm'
import * as fc from 'fast-check'
import type { Packet } from '../capture/packet.ts'
import { decodePackets } from '../capture/protocols.ts'

export type Part = readonly [way: '>' | '<', bytes: string | Buffer]

export const toPacket = ([way, bytes]: Part): Packet => ({
  connection: 1,
  isFromOpener: way === '>',
  loss: '',
  slices: '',
  sentAt: 0,
  at: 1_500_000_000,
  ...(way === '>'
    ? { from: 0, fromPort: 40_000, to: 1, toPort: 80 }
    : { from: 1, fromPort: 80, to: 0, toPort: 40_000 }),
  bytes: Buffer.from(bytes),
})

export const read = (...parts: readonly Part[]): readonly string[] =>
  decodePackets(parts.map(toPacket)).described.map(({ text }) => text)

const context = createContext()

/** A test's timeout cannot end a loop that never yields. */
export const readOrGiveUp = (...parts: readonly Part[]): readonly string[] =>
  runInContext('work()', Object.assign(context, { work: () => read(...parts) }), {
    timeout: 30_000,
  })

/** Returns what the file for Wireshark gets. */
export const readStored = (...parts: readonly Part[]): readonly (readonly [Part[0], Buffer])[] =>
  decodePackets(parts.map(toPacket)).packets.map(({ isFromOpener, bytes }) => [isFromOpener ? '>' : '<', bytes])

export const joinBytes = (parts: readonly Part[]): Buffer => Buffer.concat(parts.map(([, bytes]) => Buffer.from(bytes)))

export const splitIntoBytes = (parts: readonly Part[]): readonly Part[] =>
  parts.flatMap(([way, bytes]) => [...Buffer.from(bytes)].map((byte): Part => [way, Buffer.of(byte)]))

/** Generates copies of a conversation in which one packet has other bytes, or is cut off. */
export const damaged = (parts: readonly Part[]): fc.Arbitrary<readonly Part[]> => {
  const edits = fc.array(fc.tuple(fc.nat(), fc.oneof(fc.nat(255), fc.constantFrom(0, 254, 255))), { maxLength: 3 })
  return fc.noBias(fc.tuple(fc.nat(parts.length - 1), edits, fc.nat())).map(([at, changes, end]) => {
    const [way, original] = parts[at]!
    const bytes = Buffer.from(original)
    for (const [place, byte] of changes) bytes[place % bytes.length] = byte
    return parts.with(at, [way, changes.length > 0 ? bytes : bytes.subarray(0, end % bytes.length)])
  })
}

export const listen = async (server: Server): Promise<number> => {
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return (server.address() as AddressInfo).port
}

/** Records the connection that `talk` opens to the port that it gets. A proxy passes it on to `port`. */
export const record = async (port: number, talk: (port: number) => Promise<unknown>): Promise<readonly Part[]> => {
  const parts: Part[] = []
  const proxy = createServer({ noDelay: true }, (client) => {
    const server = connect({ port, host: '127.0.0.1', noDelay: true })
    for (const [way, from, to] of [
      ['>', client, server],
      ['<', server, client],
    ] as const)
      from
        .on('data', (bytes) => parts.push([way, bytes]))
        .on('error', () => to.destroy())
        .pipe(to)
  })
  try {
    await talk(await listen(proxy))
    return [...parts]
  } finally {
    proxy.close()
  }
}
