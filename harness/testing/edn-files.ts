/** For tests only: writes histories in Jepsen's EDN format to a temporary folder, and runs the CLI there. */

import { createTestFolder, writerIn } from '../../results/testing/folders.ts'
import { commandIn } from './command.ts'

export const event = (process: number, type: string, f: string, value: string): string =>
  `{:type :${type}, :f :${f}, :value ${value}, :process ${process}}`

/** The invocation and the completion of a successful operation. */
export const ok = (process: number, f: string, value: string, result = value): string =>
  `${event(process, 'invoke', f, value)}\n${event(process, 'ok', f, result)}`

export const createEdnFolder = () => {
  const folder = createTestFolder()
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
    file: (name: string, lines: readonly string[]): string => writerIn(folder)(name, `${lines.join('\n')}\n`),
  }
}

/** A process reads 1 although 2 was acknowledged: sequentially consistent, but not linearizable. */
export const staleRead: readonly string[] = [
  ok(0, 'write', '[:x 1]'),
  ok(0, 'write', '[:x 2]'),
  ok(1, 'read', '[:x nil]', '[:x 1]'),
]
