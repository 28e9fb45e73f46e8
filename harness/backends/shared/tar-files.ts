/** Reads the files of a node from a tar archive, as an engine or `tar` sends it. */
import { posix } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { extract } from 'tar-stream'
import { NO_REGULAR_FILE, type NodeFile } from '../node-files.ts'

/** @param path the file or folder that is the archive's first entry, under its base name */
export async function* readTarFiles(archive: AsyncIterable<Buffer>, path: string): AsyncGenerator<NodeFile> {
  const entries = extract()
  // The loop gets the same errors, and ends the pipeline if it is left early.
  pipeline(archive, entries as unknown as NodeJS.WritableStream).catch(() => {})
  for await (const entry of entries) {
    const { name, type } = entry.header
    const found = posix.join(posix.dirname(path), name)
    if (type === 'file') yield { path: found, content: entry as AsyncIterable<Buffer> }
    else if (type === 'directory') yield { path: found, isFolder: true }
    // A hard link names a file that the archive has had already.
    else if (type !== 'link') yield { path: found, problem: NO_REGULAR_FILE }
    entry.resume()
  }
}
