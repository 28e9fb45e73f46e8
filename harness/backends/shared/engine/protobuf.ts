/** Reads the few protocol buffers that BuildKit sends: its output while it builds, and its requests for secrets. */

interface Field {
  readonly number: number
  readonly bytes: Buffer
}

/** Extracts the text from a `StatusResponse`: `logs[].msg` and `vertexes[].error`. */
export const parseBuildKitOutput = (base64: string): string =>
  readFields(Buffer.from(base64, 'base64'))
    .flatMap(({ number, bytes }) => {
      const wanted = number === LOGS ? MESSAGE : number === VERTEXES ? ERROR : undefined
      return readFields(bytes).filter((field) => field.number === wanted)
    })
    .map(({ number, bytes }) => `${bytes.toString('utf8')}${number === ERROR ? '\n' : ''}`)
    .join('')

/** Lists the names of the steps in a `StatusResponse` that have started and not ended, such as `[2/4] RUN npm ci`. */
export const listRunningSteps = (base64: string): readonly string[] =>
  readFields(Buffer.from(base64, 'base64')).flatMap(({ number, bytes }) => {
    const fields = number === VERTEXES ? readFields(bytes) : []
    const find = (wanted: number) => fields.find((field) => field.number === wanted)?.bytes
    return find(STARTED) && !find(COMPLETED) ? [String(find(NAME))] : []
  })

const [VERTEXES, LOGS] = [1, 3]
const [NAME, MESSAGE, STARTED, COMPLETED, ERROR] = [3, 4, 5, 6, 7]

/** Returns the length-delimited fields of a message (strings, bytes and nested messages), and skips all others. */
export const readFields = (message: Buffer): readonly Field[] => {
  const found: Field[] = []
  let at = 0
  const readNumber = (): number => {
    let [value, factor] = [0, 1]
    for (;;) {
      const byte = message[at++] ?? 0
      value += (byte & 0x7f) * factor
      if (byte < 0x80) return value
      factor *= 128
    }
  }
  while (at < message.length) {
    const tag = readNumber()
    const kind = tag & 7
    if (kind === 0) readNumber()
    else if (kind === 1) at += 8
    else if (kind === 5) at += 4
    else {
      const length = readNumber()
      found.push({ number: tag >> 3, bytes: message.subarray(at, at + length) })
      at += length
    }
  }
  return found
}
