/** Replaces files at once or not at all. */
import {
  accessSync,
  constants,
  fchmodSync,
  fsyncSync,
  openSync,
  realpathSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { replaceFile } from './platform.ts'
import { withDescriptor } from './regular-file.ts'

/** Writes a temporary file, and renames it. A link at the path is replaced, not followed. */
export const replaceContent = (path: string, chunks: Iterable<string>, mode?: number): void => {
  const temporary = join(dirname(path), `.${basename(path)}.${process.pid}.tmp`)
  try {
    // Remove the temporary path first. An untrusted folder may have a symbolic link there, and writing would follow it.
    rmSync(temporary, { force: true })
    withDescriptor(openSync(temporary, 'wx'), (file) => {
      if (mode !== undefined) fchmodSync(file, mode)
      for (const chunk of chunks) writeFileSync(file, chunk)
      fsyncSync(file)
    })
    replaceFile(temporary, path)
  } finally {
    rmSync(temporary, { force: true })
  }
}

/** Writes to a path that the user has named. It may be a link, a pipe or a device, and a file keeps its permissions. */
export const writeUserFile = (path: string, chunks: Iterable<string>): void => {
  const found = statSync(path, { throwIfNoEntry: false })
  if (found === undefined) replaceContent(path, chunks)
  else if (found.isFile()) {
    accessSync(path, constants.W_OK)
    replaceContent(realpathSync.native(path), chunks, found.mode & 0o777)
  } else
    withDescriptor(openSync(path, 'w'), (file) => {
      for (const chunk of chunks) writeFileSync(file, chunk)
    })
}
