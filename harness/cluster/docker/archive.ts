/** Packs local files into the tar archives that the engine takes. It needs no tar program, and works alike on every platform. */
import { createReadStream, type Stats } from 'node:fs'
import { readlink } from 'node:fs/promises'
import { pipeline } from 'node:stream/promises'
import { type Header, type Pack, pack } from 'tar-stream'
import { EnvironmentError, messageOf } from '../../errors.ts'

export interface Entry {
  /** Its name has forward slashes. */
  readonly header: Partial<Header> & { readonly name: string }
  /** The local file that has the content. */
  readonly path?: string
  readonly text?: string
}

/** The entry of a local file, folder or link, owned by root; undefined for a socket, a pipe or a device. */
export const describeFile = async (
  path: string,
  name: string,
  found: Stats,
  platform = process.platform,
): Promise<Entry | undefined> => {
  const isWindows = platform === 'win32'
  // Windows has no executable bit, so docker sets it on every file.
  const mode = isWindows ? (found.mode & 0o755) | 0o111 : found.mode & 0o7777
  const header = { name, mode, mtime: found.mtime }
  if (found.isFile()) return { header: { ...header, type: 'file', size: found.size }, path }
  if (found.isDirectory()) return { header: { ...header, type: 'directory' } }
  if (!found.isSymbolicLink()) return undefined
  // A link is never followed: in a container, it leads to a path of the container.
  const target = await readlink(path)
  const linkname = isWindows ? target.replaceAll('\\', '/') : target
  return { header: { ...header, type: 'symlink', linkname } }
}

/** Reads each file only when the engine is ready for it. The stream fails with an EnvironmentError. */
export const packEntries = (
  entries: Iterable<Entry> | AsyncIterable<Entry>,
): NodeJS.ReadableStream => {
  const archive = pack()
  const fill = async () => {
    for await (const entry of entries) await add(archive, entry)
    archive.finalize()
  }
  fill().catch((error: unknown) => archive.destroy(cannotSend(error)))
  return archive as unknown as NodeJS.ReadableStream
}

/** With its code, the error of a local file would be taken for one of the engine's socket. */
const cannotSend = (error: unknown): Error =>
  new EnvironmentError(`cannot send a file to the engine: ${messageOf(error)}`)

const add = async (archive: Pack, { header, path, text = '' }: Entry): Promise<void> => {
  if (path === undefined || !header.size) {
    archive.entry({ ...header }, text)
    return
  }
  // The file may grow meanwhile; the header has its old size.
  const content = createReadStream(path, { end: header.size - 1 })
  content.once('error', (error) => archive.destroy(cannotSend(error)))
  await pipeline(content, archive.entry({ ...header }))
}
