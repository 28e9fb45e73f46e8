/** The command-line parser, with one-line errors for unknown input. */
import yargs, { type Argv } from 'yargs'
import type { Conclusion } from '../../results/outcome.ts'
import { UsageError } from '../base/errors.ts'
import { suggestion } from '../base/suggestion.ts'
import { version } from '../base/version.ts'
import {
  type Command,
  type CommandOption,
  commonOptions,
  DASH_PLACEHOLDER,
  listOptions,
  toYargsModule,
} from './command.ts'
import { commands } from './commands.ts'
import { maelstromOptions } from './maelstrom-options.ts'

export interface ParserOptions {
  readonly known: readonly Command[]
  readonly signal: AbortSignal
  /** Receives the command's conclusions. */
  readonly done: (conclusions: readonly Conclusion[]) => void
}

/** Creates a parser that runs the command named in the arguments. @throws UsageError while parsing */
export const createParser = (
  argv: readonly string[],
  { known, signal, done }: ParserOptions,
): Argv => {
  const cli = yargs(argv.map((word) => (word === '-' ? DASH_PLACEHOLDER : word)))
    .scriptName('schism')
    // Declared globally, so that yargs does not take the command's name as the value of one of these flags.
    .boolean(Object.keys(commonOptions))
    .demandCommand(1, 'expected a command')
    .strict()
    .parserConfiguration({ 'parse-numbers': false, 'parse-positional-numbers': false })
    .wrap(100)
    .exitProcess(false)
    .fail((message: string | null, error) => {
      // `message` is null if the command threw the error, and not the parser.
      throw message === null ? error : new UsageError(explainParseError(message, argv, known))
    })
  // Every value is read as text, so yargs' types would mislead. Its type definitions lack this method.
  ;(cli as unknown as { usageConfiguration(settings: object): void }).usageConfiguration({
    'hide-types': true,
  })
  // After a command, `--version` means the version of the tested system.
  if (argv[0] === '--version') cli.version(version)
  else cli.version(false)
  for (const command of known) cli.command(toYargsModule(command, signal, done))
  return cli
}

/** Maps an option to the one that the user probably meant: runs take `--promise`, and `schism check` takes `--consistency`. */
const RELATED_OPTIONS = new Map([
  ['promise', 'consistency'],
  ['consistency', 'promise'],
])

/** Improves yargs' message with a suggestion. yargs would treat the word after an unknown option as its value. */
const explainParseError = (
  message: string,
  argv: readonly string[],
  known: readonly Command[],
): string => {
  const word = argv.find((one) => !one.startsWith('-')) ?? ''
  const command = known.find(({ command }) => command.split(' ')[0] === word)
  if (command === undefined && word !== '')
    return `unknown command ${JSON.stringify(word)}${suggestion(word, Object.keys(commands))}`
  const options = Object.entries<CommandOption>(command ? listOptions(command) : commonOptions)
  const names = ['help', ...options.flatMap(([name, { alias = [] }]) => [name, alias].flat())]
  const stranger = argv.flatMap(optionNames).find((name) => !names.includes(name))
  if (argv.some((word) => word.startsWith('--program'))) names.push(...maelstromOptions)
  if (stranger !== undefined) {
    const meant = RELATED_OPTIONS.get(stranger)
    const hint = meant && names.includes(meant) ? `; did you mean "${meant}"?` : undefined
    return `unknown option --${stranger}${hint ?? suggestion(stranger, names)}`
  }
  if (command !== undefined && message.startsWith('Not enough non-option arguments'))
    return `too few arguments: expected schism ${command.command}`
  if (/Argument: backend, Given: "vm"/.test(message))
    return '--backend vm: the virtual machine was removed; use --backend lockstep for exact replays'
  const [, bare] = /^Not enough arguments following: (\S+)/.exec(message) ?? []
  if (bare !== undefined) return `--${bare}: expected a value`
  const [, , given] = /^Unknown (argument|command)s?: ([^,]+)/.exec(message) ?? []
  return given === undefined
    ? message.replaceAll(/\s*\n\s*/g, ' ')
    : `unexpected argument ${JSON.stringify(given === DASH_PLACEHOLDER ? '-' : given)}`
}

/** The name of an option in a word: `--no-color` is `color`. */
const optionNames = (word: string): readonly string[] => {
  const [, , name] = /^--(no-)?([^=]+)/.exec(word) ?? []
  return name === undefined ? [] : [name]
}
