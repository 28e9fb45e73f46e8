/** For tests only: writes histories in Jepsen's EDN format to a temporary folder, and runs the CLI there. */
import { mkdtempSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { commandIn } from './command.ts'

export const event = (process: number, type: string, f: string, value: string): string =>
  `{:type :${type}, :f :${f}, :value ${value}, :process ${process}}`

export const createEdnFolder = () => {
  const folder = mkdtempSync(join(tmpdir(), 'schism-check-'))
  const schism = commandIn({ cwd: folder })
  return {
    folder,
    schism,
    /** Runs `schism check --json` and parses its results. */
    judged: async (...args: string[]) => {
      const { stdout, exitCode } = await schism('check', '--json', ...args)
      return { exitCode, results: JSON.parse(stdout).results }
    },
    /** Writes a file. @returns its path */
    file: (name: string, lines: readonly string[]): string => {
      const path = join(folder, name)
      writeFileSync(path, `${lines.join('\n')}\n`)
      return path
    },
  }
}

/** A process reads 1 although 2 was acknowledged: sequentially consistent, but not linearizable. */
export const staleRead: readonly string[] = [
  event(0, 'invoke', 'write', '[:x 1]'),
  event(0, 'ok', 'write', '[:x 1]'),
  event(0, 'invoke', 'write', '[:x 2]'),
  event(0, 'ok', 'write', '[:x 2]'),
  event(1, 'invoke', 'read', '[:x nil]'),
  event(1, 'ok', 'read', '[:x 1]'),
]
