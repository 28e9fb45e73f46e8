/** Reads a script's shebang line. The kernel reports a missing interpreter as if the script itself were missing. */
import { existsSync, readFileSync } from 'node:fs'
import { tryOr } from '../../../../checkers/core/try-or.ts'

/** The interpreter and its arguments; empty if the file has no `#!` line or cannot be read. */
export const readInterpreter = (file: string): readonly string[] => {
  const line = tryOr(undefined, () => /^#!(.*)/.exec(readFileSync(file).toString('utf8', 0, 256))?.[1])
  return line?.trim().split(/\s+/) ?? []
}

/** Explains why starting a command failed with ENOENT. */
export const explainMissingCommand = (command: string): string => {
  if (!existsSync(command)) return `${command} is not installed`
  const [interpreter] = readInterpreter(command)
  if (interpreter === undefined) return `${command} was built for another system`
  return existsSync(interpreter)
    ? `the first line of ${command} must end without a carriage return`
    : `the first line of ${command} names the interpreter ${interpreter}, which does not exist`
}
