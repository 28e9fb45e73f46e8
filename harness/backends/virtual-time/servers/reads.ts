/** Tells the requests that only read. Where that is not certain, a request counts as a write. */

/** A single command: no `*` begins a second one. */
const REDIS_READ = /^\*\d+\r\n\$\d+\r\n(m?get|hm?get|hgetall|exists|smembers|[lz]range|llen|ping|info)\r\n[^*]*\r\n$/i

/** A function may write, and a lock changes what others can do. */
const isSqlRead = (sql: string): boolean =>
  /^\s*(select|show|begin)\b/i.test(sql) && !/\(|;\s*\S|\b(for|into)\b/i.test(sql)

const isPostgresRead = (packet: Buffer): boolean => {
  let [types, at] = ['', 0]
  for (; at + 5 <= packet.length; at += 1 + packet.readUInt32BE(at + 1)) types += String.fromCharCode(packet[at]!)
  if (at !== packet.length || !/^(Q|PD?(BD?E)?S)$/.test(types)) return false
  const [first = '', second = ''] = packet.toString('latin1', 5).split('\0')
  // A prepared statement begins with its name.
  return isSqlRead(types === 'Q' ? first : second)
}

/** As in `supervisor/network/traps.c`. A write may follow these bytes. */
const RECORDED_SIZE = 600

/** @param start the first bytes of a request for HTTP/1, PostgreSQL or Redis, or of any other */
export const isReadRequest = (start: Buffer): boolean => {
  const text = start.toString('latin1')
  if (/^(GET|HEAD) \//.test(text)) return true
  return start.length < RECORDED_SIZE && (REDIS_READ.test(text) || isPostgresRead(start))
}
