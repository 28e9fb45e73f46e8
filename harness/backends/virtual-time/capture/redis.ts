/** The protocol of Redis and Valkey (RESP), as in `SET price:1 20` and `OK`. */
import { Decoder, RESP_TYPES } from 'ioredis/built/resp/decoder.js'
import type { Protocol } from './packet.ts'
import { shorten, toPrintableText } from './readable.ts'

const MAX_VALUE = 200
/** How much of a script or its digest is shown. The keys and arguments after it say more. */
const MAX_SCRIPT = new Map([
  ['eval', 50],
  ['evalsha', 9],
])

const describeValue = (value: unknown): string => {
  if (Buffer.isBuffer(value)) return shorten(toPrintableText(value), MAX_VALUE) || '""'
  if (Array.isArray(value)) return `[${value.map(describeValue).join(', ')}]`
  return value === null ? 'nil' : String(value)
}

const describeCommand = (command: unknown): string => {
  const [name = '', first, ...rest] = [command].flat().map(describeValue)
  const max = MAX_SCRIPT.get(name.toLowerCase()) ?? MAX_VALUE
  return [name, ...(first === undefined ? [] : [shorten(first, max)]), ...rest].join(' ')
}

const toReader = (onValue: (value: unknown) => void) => {
  const types = { [RESP_TYPES.BLOB_STRING]: Buffer, [RESP_TYPES.MAP]: Array }
  const decoder = new Decoder({
    onReply: onValue,
    onPush: onValue,
    onErrorReply: ({ message }) => onValue(message),
    getTypeMapping: () => types,
  })
  return (bytes: Buffer): void => decoder.write(bytes)
}

export const redis: Protocol = {
  matches: (first) => /^\*\d+\r\n\$\d+\r\n/.test(first.toString('latin1', 0, 32)),
  open: ({ say }) => ({
    request: toReader((command) => say(describeCommand(command))),
    answer: toReader((value) => say(describeValue(value))),
  }),
}
