/** Tells the requests that only read. Where that is not certain, a request counts as a write. */

/** A single command: no `*` begins a second one. */
const REDIS_READ = /^\*\d+\r\n\$\d+\r\n(m?get|hm?get|hgetall|exists|smembers|[lz]range|llen|ping|info)\r\n[^*]*\r\n$/i

/** These words may come before a parenthesis. Any other may name a function that writes. */
const HARMLESS = 'select|from|join|on|using|where|and|or|not|in|any|all|as|exists|by|count|sum|min|max|coalesce|lower'
const CALL = new RegExp(`(?<![\\w.])(?!(?:${HARMLESS})\\s*\\()[\\w.]+["\`]?\\s*\\(`, 'i')

/** A lock changes what others can do. */
const isSqlRead = (sql: string): boolean =>
  /^\s*(select|show|begin)\b/i.test(sql) && !CALL.test(sql) && !/;\s*\S|\b(for|into|lock)\b/i.test(sql)

const isPostgresRead = (packet: Buffer, reads: Set<string>): boolean => {
  let [isRead, hasStatement, at] = [true, false, 0]
  for (; at + 5 <= packet.length; at += 1 + packet.readUInt32BE(at + 1)) {
    const type = String.fromCharCode(packet[at]!)
    const [first = '', second = ''] = packet.toString('latin1', at + 5).split('\0', 2)
    // Parse has the name of a statement and its text, and Bind has that name in second place.
    if (type === 'P') reads[isSqlRead(second) ? 'add' : 'delete'](first)
    isRead &&=
      type === 'Q'
        ? isSqlRead(first)
        : type === 'B'
          ? reads.has(second)
          : type === 'E'
            ? hasStatement
            : 'PDS'.includes(type)
    hasStatement ||= 'PQB'.includes(type)
  }
  // The unseen rest of a long message may have given a name to another statement.
  if (at !== packet.length) reads.clear()
  return isRead && hasStatement && at === packet.length
}

const MYSQL_QUERY = 3

const isMysqlRead = (packet: Buffer): boolean =>
  packet[4] === MYSQL_QUERY && packet.readUInt32LE() === packet.length - 4 && isSqlRead(packet.toString('latin1', 5))

/** As in `supervisor/network/traps.c`. A write may follow these bytes. */
const RECORDED_SIZE = 2000

/**
 * @param start the first bytes of a request for HTTP/1, PostgreSQL, MySQL or Redis, or of any other
 * @param reads the names of the connection's prepared statements that only read. It is updated in place
 */
export const isReadRequest = (start: Buffer, reads = new Set<string>()): boolean => {
  const text = start.toString('latin1')
  if (/^(GET|HEAD) \//.test(text)) return true
  return (isPostgresRead(start, reads) || REDIS_READ.test(text) || isMysqlRead(start)) && start.length < RECORDED_SIZE
}
