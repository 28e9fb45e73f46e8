/** Reads local files that are copied into a node, with modes and owners that do not depend on the checkout. */
import { lstatSync, readdirSync, readFileSync, readlinkSync } from 'node:fs'
import { join } from 'node:path'
import type { Header } from 'tar-stream'

interface LocalFile extends Partial<Pick<Header, 'type' | 'mode' | 'uid' | 'gid' | 'linkname'>> {
  readonly name: string
  readonly content: string | Buffer
}

/** Reads a file, or a folder with all that it contains. @param name its path in the node */
export const readTree = (path: string, name: string): readonly LocalFile[] => {
  const found = lstatSync(path)
  if (found.isSymbolicLink()) return [{ name, type: 'symlink', linkname: readlinkSync(path), content: '' }]
  // Normalize modes and owners, which differ between checkouts. Keep them for private files, because programs check
  // them on keys.
  const isPrivate = (found.mode & 0o004) === 0
  const rights = isPrivate
    ? { mode: found.mode & 0o777, uid: found.uid, gid: found.gid }
    : { mode: found.mode & 0o100 ? 0o755 : 0o644 }
  if (found.isFile()) return [{ name, ...rights, content: readFileSync(path) }]
  if (!found.isDirectory()) return []
  const inside = readdirSync(path).toSorted()
  return [
    { name, type: 'directory', ...rights, content: '' },
    ...inside.flatMap((one) => readTree(join(path, one), join(name, one))),
  ]
}
