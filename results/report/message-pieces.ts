/** Splits the message log into pieces, so that the page inflates only the pieces that it shows. */
import { join } from 'node:path'
import { listRegularFiles, readRegularFile } from '../regular-file.ts'
import { withFileError } from '../store.ts'

export interface MessageLogChunk {
  /** The time of the piece's first line, in ns. */
  readonly fromNs: number
  /** The piece's content, which always ends at a line boundary. */
  readonly bytes: Uint8Array
}

const PIECE_BYTES = 2 ** 20

/** Reads a message log from a run's `logs` folder and splits it. Returns no pieces if the run has no such log. */
export const readMessageLogChunks = (folder: string, name: string): readonly MessageLogChunk[] => {
  const path = join(folder, name)
  if (!listRegularFiles(folder).includes(name)) return []
  return chunkMessageLog(withFileError(path, 'cannot be read', () => readRegularFile(path)))
}

export const chunkMessageLog = (log: Buffer): readonly MessageLogChunk[] => {
  const pieces: MessageLogChunk[] = []
  for (let from = 0; from < log.length;) {
    const end = log.indexOf('\n', from + PIECE_BYTES) + 1 || log.length
    const fromNs = Number.parseFloat(log.toString('utf8', from, from + 20)) * 1e9
    pieces.push({ fromNs, bytes: log.subarray(from, end) })
    from = end
  }
  return pieces
}
