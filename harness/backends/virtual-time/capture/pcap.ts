/**
 * Writes packets in the format of tcpdump and Wireshark:
 * https://www.ietf.org/archive/id/draft-ietf-opsawg-pcap-04.html. The supervisor sees only what the programs send, so
 * the headers of IP, TCP and UDP are made up here, without checksums.
 */
import { addressOf } from '../servers/jail.ts'
import type { Packet } from './packet.ts'

const MAGIC_FOR_NANOSECONDS = 0xa1b23c4d
const LINKTYPE_RAW = 101
const MAX_IP_PACKET = 65_535
const HEADER = { record: 16, ip: 20, tcp: 20, udp: 8 }
const IP_PROTOCOL = { tcp: 6, udp: 17 }
const TCP_FLAGS = { data: 0x18, reset: 0x14 }
const MAX_SEGMENT = MAX_IP_PACKET - HEADER.ip - HEADER.tcp

const formatFileHeader = (): Buffer => {
  const header = Buffer.alloc(24)
  header.writeUInt32BE(MAGIC_FOR_NANOSECONDS)
  header.writeUInt16BE(2, 4)
  header.writeUInt16BE(4, 6)
  header.writeUInt32BE(MAX_IP_PACKET, 16)
  header.writeUInt32BE(LINKTYPE_RAW, 20)
  return header
}

/** Returns the header of a record with that of IP. @param size of all that follows */
const formatRecord = ({ at, from, to }: Packet, startS: number, protocol: number, size: number): Buffer => {
  const record = Buffer.alloc(HEADER.record + HEADER.ip)
  record.writeUInt32BE(startS + Math.floor(at / 1e9))
  record.writeUInt32BE(at % 1e9, 4)
  for (const place of [8, 12]) record.writeUInt32BE(HEADER.ip + size, place)
  const ip = record.subarray(HEADER.record)
  ip.set([0x45, 0, 0, 0, 0, 0, 0, 0, 64, protocol])
  ip.writeUInt16BE(HEADER.ip + size, 2)
  ip.set(`${addressOf(from)}.${addressOf(to)}`.split('.').map(Number), 12)
  return record
}

const formatPorts = ({ fromPort, toPort }: Packet, size: number): Buffer => {
  const header = Buffer.alloc(size)
  header.writeUInt16BE(fromPort)
  header.writeUInt16BE(toPort, 2)
  return header
}

/** Returns a file with the packets that have arrived. @param startS the date of the time 0, in seconds since 1970 */
export const formatPcap = (packets: readonly Packet[], startS = 0): Buffer => {
  /** The bytes that each side of each connection has sent. */
  const sent = new Map<string, number>()
  const formatSegment = (packet: Packet, bytes: Buffer): readonly Buffer[] => {
    const { connection, isFromOpener } = packet
    const [own, other] = [`${connection} ${isFromOpener}`, `${connection} ${!isFromOpener}`]
    const tcp = formatPorts(packet, HEADER.tcp)
    tcp.writeUInt32BE(sent.get(own) ?? 0, 4)
    tcp.writeUInt32BE(sent.get(other) ?? 0, 8)
    tcp.set([(HEADER.tcp / 4) << 4, TCP_FLAGS[bytes.length > 0 ? 'data' : 'reset'], 255, 255], 12)
    sent.set(own, (sent.get(own) ?? 0) + bytes.length)
    return [formatRecord(packet, startS, IP_PROTOCOL.tcp, tcp.length + bytes.length), tcp, bytes]
  }
  const format = (packet: Packet): readonly Buffer[] => {
    const { connection, bytes } = packet
    if (connection !== 0)
      return Array.from({ length: Math.ceil(bytes.length / MAX_SEGMENT) || 1 }, (_, nth) =>
        formatSegment(packet, bytes.subarray(nth * MAX_SEGMENT, (nth + 1) * MAX_SEGMENT)),
      ).flat()
    const udp = formatPorts(packet, HEADER.udp)
    udp.writeUInt16BE(udp.length + bytes.length, 4)
    return [formatRecord(packet, startS, IP_PROTOCOL.udp, udp.length + bytes.length), udp, bytes]
  }
  const arrived = packets.filter(({ loss }) => loss === '')
  return Buffer.concat([formatFileHeader(), ...arrived.flatMap(format)])
}
