/**
 * The Perl and shell programs that the agent runs. Each is a file beside the code that sends it, and
 * `npm run build` copies it beside the compiled code.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'

/** Reads the source of a script. @param file its path relative to `harness/backends` */
export const readProgram = (file: string): string => readFileSync(join(import.meta.dirname, '../..', file), 'utf8')

/** Concatenates Perl programs, and appends their shared functions. */
export const readPerl = (...files: readonly string[]): string =>
  [...files, 'shared/agent/system-calls.pl'].map(readProgram).join('')

/** The argv that runs a program, with its source passed inline. */
export const buildProgramCommand = (file: string, args: readonly (string | number)[] = []): readonly string[] => {
  // `sh -c` uses the argument after the script as `$0`.
  const command = file.endsWith('.pl') ? ['perl', '-e', readPerl(file)] : ['sh', '-c', readProgram(file), file]
  return [...command, ...args.map(String)]
}
