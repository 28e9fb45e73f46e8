/** Each checkout of the same files has another history folder, and Git rewrites it even when it only reads. */
import { existsSync } from 'node:fs'
import { basename, join } from 'node:path'

export const isGitHistory = (folder: string): boolean =>
  basename(folder) === '.git' && ['HEAD', 'objects', 'refs'].every((name) => existsSync(join(folder, name)))
