/**
 * Reads the files that a system names in a jail. The calls are synchronous, so no node runs between the check of a path
 * and its use.
 */
import { fstatSync, lstatSync, readdirSync, readSync } from 'node:fs'
import { dirname } from 'node:path'
import { openRegularFile, withDescriptor } from '../../../../results/regular-file.ts'
import { messageOf } from '../../../base/errors.ts'
import { MAX_NODE_FILES, NO_REGULAR_FILE, type NodeFile } from '../../node-files.ts'
import type { Supervisor } from '../supervisor.ts'

/** Of too many files or bytes, it returns enough for the caller to notice. @param root the jail's root on this host */
export const loadNodeFiles = (root: string, path: string, maxBytes: number): readonly NodeFile[] => {
  const stat = (inner: string) => lstatSync(root + inner, { throwIfNoEntry: false })
  const folders = []
  for (let folder = dirname(path); folder !== '/'; folder = dirname(folder)) folders.unshift(folder)
  const blocked = folders.find((folder) => !stat(folder)?.isDirectory())
  if (blocked !== undefined) return stat(blocked) ? [{ path, problem: `${blocked} is a link or a file` }] : []
  const loaded: NodeFile[] = []
  let left = maxBytes + 1
  const load = (descriptor: number): Buffer => {
    const bytes = Buffer.allocUnsafe(Math.min(fstatSync(descriptor).size, left))
    left -= bytes.length
    return bytes.subarray(0, readSync(descriptor, bytes))
  }
  const visit = (inner: string): void => {
    if (left === 0 || loaded.length > MAX_NODE_FILES) return
    try {
      const found = stat(inner)
      if (found?.isDirectory()) {
        loaded.push({ path: inner, isFolder: true })
        for (const name of readdirSync(root + inner).sort()) visit(`${inner}/${name}`)
      } else if (found?.isFile())
        loaded.push({ path: inner, content: [withDescriptor(openRegularFile(root + inner), load)] })
      else if (found) loaded.push({ path: inner, problem: NO_REGULAR_FILE })
    } catch (error) {
      loaded.push({ path: inner, problem: messageOf(error).replaceAll(root, '') })
    }
  }
  visit(path)
  return loaded
}

/** @param root the jail's root, as a path in the sandbox */
export async function* readJailFiles(
  supervisor: Supervisor,
  root: string,
  path: string,
  maxBytes: number,
): AsyncGenerator<NodeFile> {
  let files: readonly NodeFile[] = []
  const load = () => loadNodeFiles(supervisor.toHostPath(root), path, maxBytes)
  await supervisor.readFiles(`${maxBytes} bytes of ${root}${path}`, load, (loaded) => (files = loaded))
  yield* files
}
