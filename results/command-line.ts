/** Quotes and splits command lines for this machine's shell. Separate from `platform.ts`, which even `--help` loads. */
import { quote as quoteForPosix, split as splitForPosix } from 'shlex'
import { isWindows } from './platform.ts'

/**
 * Matches text that cmd.exe and PowerShell read differently in double quotes. Such arguments are quoted for PowerShell.
 */
const SPECIAL_IN_DOUBLE_QUOTES = /["$`%!\u201c-\u201e]|\\$/

const quoteForPowerShell = (word: string): string => `'${word.replaceAll(/['\u2018-\u201b]/g, '$&$&')}'`

const quoteForWindows = (word: string): string => {
  if (/^[\w+=:./\\-]+$/.test(word)) return word
  return SPECIAL_IN_DOUBLE_QUOTES.test(word) ? quoteForPowerShell(word) : `"${word}"`
}

/** For the shell of a container. */
export { quoteForPosix }

/** Quotes an argument of a command that the user may paste into a shell on this machine. */
export const quote = (word: string): string => (isWindows ? quoteForWindows(word) : quoteForPosix(word))

const QUOTED = /"([^"]*)"|'((?:[^']|'')*)'/g

/**
 * The reverse of `quote`. On Windows a backslash is part of a path, and escapes nothing.
 * @throws if a quote is not closed
 */
export const splitCommand = (line: string): readonly string[] => {
  if (!isWindows) return splitForPosix(line)
  if (/["']/.test(line.replaceAll(QUOTED, ''))) throw new Error('a quote is not closed')
  const words = line.match(new RegExp(`(?:${QUOTED.source}|\\S)+`, 'g')) ?? []
  return words.map((word) => word.replaceAll(QUOTED, (_, double, single) => double ?? single.replaceAll("''", "'")))
}

/**
 * The prefix that sets a command's environment variables; on Windows, in PowerShell syntax.
 * @param variables a null value is taken from the shell's environment; a POSIX shell stops if it is unset
 */
export const formatVariables = (variables: Readonly<Record<string, string | null>>): readonly string[] => {
  const entries = Object.entries(variables)
  if (isWindows)
    return entries.flatMap(([name, value]) => (value === null ? [] : `$env:${name}=${quoteForPowerShell(value)};`))
  return [
    // Use `env` to set UID, EUID and PPID, because shells treat these variables as read-only.
    ...(entries.some(([name]) => /^(E?UID|PPID)$/.test(name)) ? ['env'] : []),
    ...entries.map(([name, value]) => `${name}=${value === null ? `"\${${name}?}"` : quote(value)}`),
  ]
}
