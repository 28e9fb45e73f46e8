/** For tests that give a canary secret to a system that echoes it, and then look for leaks. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

export const SECRET = 'canary-7341'

/** An escape sequence that sets the terminal's title. */
export const ESCAPE = '\u001b]0;title\u0007'

/** The files in a folder that contain the secret or the escape. */
export const listLeaks = (folder: string): readonly string[] =>
  readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name))
    .filter((path) => isLeak(readFileSync(path, 'utf8')))

export const isLeak = (text: string): boolean => text.includes(SECRET) || text.includes(']0;title')
