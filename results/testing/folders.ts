/**
 * Temporary folders for tests. Tests need not remove them: they are inside the folder that
 * `scripts/suite/test-folder.ts` removes after the last test.
 */
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'

/** Returns a function that writes a file below `folder`, creates its parents, and returns its full path. */
export const writerIn =
  (folder: string) =>
  (name: string, content: string | Buffer): string => {
    const path = join(folder, name)
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, content)
    return path
  }

/** Creates a folder with the given files, a map from relative path to content. */
export const createTestFolder = (files: Readonly<Record<string, string | Buffer>> = {}): string => {
  const folder = mkdtempSync(join(tmpdir(), 'test-'))
  for (const [name, content] of Object.entries(files)) writerIn(folder)(name, content)
  return folder
}
