/** Packs local files into tar archives for the engine. Needs no tar program, and works the same on every platform. */
import { createReadStream, type Stats } from 'node:fs'
import { readlink } from 'node:fs/promises'
import { pipeline } from 'node:stream/promises'
import { type Header, type Pack, pack } from 'tar-stream'
import { EnvironmentError, messageOf } from '../../../base/errors.ts'

export interface ArchiveEntry {
  /** The tar header. `name` uses forward slashes on every platform. */
  readonly header: Partial<Header> & { readonly name: string }
  /** The local file from which the entry's content is read. */
  readonly path?: string
  readonly text?: string | Buffer
}

/** Builds the tar entry, owned by root, for a local file, folder or link; undefined for a socket, pipe or device. */
export const describeFile = async (
  path: string,
  name: string,
  found: Stats,
  platform = process.platform,
): Promise<ArchiveEntry | undefined> => {
  const isWindows = platform === 'win32'
  // Windows has no executable bit, so docker sets it on every file.
  const mode = isWindows ? (found.mode & 0o755) | 0o111 : found.mode & 0o7777
  const header = { name, mode, mtime: found.mtime }
  if (found.isFile()) return { header: { ...header, type: 'file', size: found.size }, path }
  if (found.isDirectory()) return { header: { ...header, type: 'directory' } }
  if (!found.isSymbolicLink()) return undefined
  // Never follow a symlink: inside a container, it resolves to a path in that container.
  const target = await readlink(path)
  const linkname = isWindows ? target.replaceAll('\\', '/') : target
  return { header: { ...header, type: 'symlink', linkname } }
}

/**
 * Streams a tar archive, reading each file only when the engine is ready for it. Stream errors are EnvironmentErrors.
 */
export const packEntries = (entries: Iterable<ArchiveEntry> | AsyncIterable<ArchiveEntry>): NodeJS.ReadableStream => {
  const archive = pack()
  const fill = async () => {
    for await (const entry of entries) await add(archive, entry)
    archive.finalize()
  }
  fill().catch((error: unknown) => archive.destroy(cannotSend(error)))
  return archive as unknown as NodeJS.ReadableStream
}

/** Wraps a local file error without its error code, so that it is not mistaken for an error on the engine's socket. */
const cannotSend = (error: unknown): Error =>
  new EnvironmentError(`cannot send a file to the engine: ${messageOf(error)}`)

const add = async (archive: Pack, { header, path, text = '' }: ArchiveEntry): Promise<void> => {
  if (path === undefined || !header.size) {
    archive.entry({ ...header }, text)
    return
  }
  // Read only `header.size` bytes, because the file may have grown since it was listed.
  const content = createReadStream(path, { end: header.size - 1 })
  content.once('error', (error) => archive.destroy(cannotSend(error)))
  await pipeline(content, archive.entry({ ...header }))
}
