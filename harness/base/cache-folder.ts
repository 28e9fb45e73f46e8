/** Where schism keeps files between runs. */
import { homedir } from 'node:os'
import { join, resolve } from 'node:path'

/** Returns the folder for one kind of files. It may not exist yet. */
export const cacheFolder = (name: string): string =>
  resolve(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'schism', name)
