/** Reads a log in which each line begins with its time and a space, as in `2030-01-01T00:00:00.000000001Z ready`. */
import { StringDecoder } from 'node:string_decoder'

/** With an offset in place of the Z, as Podman writes it. */
const MAX_TIME_LENGTH = 36

/** Passes on the log without its times, in pieces, so that no line has to fit into memory. */
export const writeTimedLog = async (
  chunks: AsyncIterable<Buffer>,
  write: (text: string, wallMs: number | undefined) => void,
): Promise<void> => {
  const decoder = new StringDecoder()
  let wallMs: number | undefined
  /** The beginning of a line whose time is still incomplete. Undefined in the middle of a line. */
  let start: string | undefined = ''
  for await (const chunk of chunks)
    for (let piece of decoder.write(chunk).split(/(?<=\n)/)) {
      if (start !== undefined) {
        piece = start + piece
        const end = piece.slice(0, MAX_TIME_LENGTH).indexOf(' ')
        start = piece
        if (end < 0 && piece.length < MAX_TIME_LENGTH && !piece.endsWith('\n')) continue
        const time = /^\d{4}-\d\d-\d\dT/.test(piece) ? Date.parse(piece.slice(0, end)) : Number.NaN
        if (!Number.isNaN(time)) [wallMs, piece] = [time, piece.slice(end + 1)]
      }
      write(piece, wallMs)
      start = piece.endsWith('\n') ? '' : undefined
    }
  if (start) write(start, wallMs)
}
