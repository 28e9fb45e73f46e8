/** The command-line parser, with one-line errors for unknown input. */
import yargs, { type Argv } from 'yargs'
import { type Conclusion, VALID } from '../../results/contracts/outcome.ts'
import { findOutputWidth } from '../../results/report/wrap.ts'
import { UsageError } from '../base/errors.ts'
import { findClosestName, formatDidYouMean } from '../base/suggestion.ts'
import { version } from '../base/version.ts'
import {
  type Command,
  type CommandOption,
  commonOptions,
  DASH_PLACEHOLDER,
  DURATION_HINT,
  declareOptions,
  listOptions,
  parseArguments,
  TIME_UNIT,
} from './command.ts'
import { commands } from './commands.ts'

/** Runs the command that the arguments name, or prints its help. @throws UsageError */
export const parseAndRun = async (
  written: readonly string[],
  known: readonly Command[],
  signal: AbortSignal,
  usersCommand?: readonly string[],
): Promise<readonly Conclusion[]> => {
  const hasProgram = written.some((word) => /^--(bin|program)/.test(word))
  const maelstrom = hasProgram ? await import('./maelstrom-options.ts') : undefined
  const argv = maelstrom?.replaceMaelstromOptions(written) ?? written
  // yargs lays out the help for every command line, which takes far longer than parsing it.
  const showsHelp = argv.some((word) => word.includes('help'))
  const cli = yargs(argv.map((word) => (word === '-' ? DASH_PLACEHOLDER : word)))
    .detectLocale(false)
    .scriptName('schism')
    // Declared globally, so that yargs does not take the command's name as the value of one of these flags.
    .boolean(Object.keys(commonOptions))
    .demandCommand(1, 'expected a command')
    .strict()
    .parserConfiguration({ 'parse-numbers': false, 'parse-positional-numbers': false })
    .wrap(showsHelp ? findOutputWidth() : null)
    .exitProcess(false)
    .fail((message: string | null, error) => {
      // `message` is null if the command threw the error, and not the parser.
      throw message === null
        ? error
        : new UsageError(explainParseError(message, argv, known, maelstrom?.maelstromOptions))
    })
  // Every value is read as text, so yargs' types would mislead. Its type definitions lack this method.
  ;(cli as unknown as { usageConfiguration(settings: object): void }).usageConfiguration({
    'hide-types': true,
  })
  // After a command, `--version` means the version of the tested system.
  if (argv[0] === '--version') cli.version(version)
  else cli.version(false)
  // yargs answers `--help` and `--version` without running a command, so they count as successful from the start.
  let conclusions: readonly Conclusion[] = written.includes('--help') || written[0] === '--version' ? [VALID] : []
  for (const command of known) {
    const builder = (own: Argv): Argv => declareOptions(own, command, showsHelp)
    cli.command(command.command, command.describe, builder, async (given) => {
      conclusions = await command.run({ ...parseArguments(command, given), command: usersCommand }, signal)
    })
  }
  await cli.parseAsync()
  return conclusions
}

/** Improves yargs' message with a suggestion. yargs would treat the word after an unknown option as its value. */
const explainParseError = (
  message: string,
  argv: readonly string[],
  known: readonly Command[],
  moreOptions: readonly string[] = [],
): string => {
  const word = argv.find((one) => !one.startsWith('-')) ?? ''
  const command = known.find(({ command }) => command.split(' ')[0] === word)
  if (command === undefined && word !== '')
    return `unknown command ${JSON.stringify(word)}${formatDidYouMean(word, Object.keys(commands))}`
  const options = Object.entries<CommandOption>(command ? listOptions(command) : commonOptions)
  const names = ['help', ...options.flatMap(([name, { alias = [] }]) => [name, alias].flat())]
  const stranger = argv.map((one) => one.split('=')[0]!).find((one) => isUnknownOption(one, names))
  if (stranger !== undefined) {
    const meant = findClosestName(
      stranger.replace(/^-+/, ''),
      [...names, ...moreOptions].filter(({ length }) => length > 1),
    )
    const hint =
      meant === undefined ? `"${`schism ${word}`.trim()} --help" lists the options` : `did you mean "--${meant}"?`
    return `unknown option ${stranger}; ${hint}`
  }
  if (command !== undefined && message.startsWith('Not enough non-option arguments')) {
    const [example] = command.examples[0]!
    return `too few arguments: expected schism ${command.command}, as in "schism ${example}"`
  }
  const [, name, value = ''] = /Argument: (\S+), Given: "(.*?)", Choices/s.exec(message) ?? []
  const chosen = name && (command?.positional?.[name] ?? Object.fromEntries(options)[name])
  if (chosen && chosen.type === 'choice') {
    const place = command?.positional?.[name] ? word : `--${name}`
    const more =
      place === 'init' ? '; for your own application, run "schism init -- npm test" beside its compose file' : ''
    return `${place} ${value}: unknown${formatDidYouMean(value, chosen.choices)}${more}`
  }
  const [, bare] = /^Not enough arguments following: (\S+)/.exec(message) ?? []
  if (bare !== undefined) return `--${bare}: expected a value`
  const [, , given] = /^Unknown (argument|command)s?: ([^,]+)/.exec(message) ?? []
  if (given === undefined) return message.replaceAll(/\s*\n\s*/g, ' ')
  return `unexpected argument ${JSON.stringify(given === DASH_PLACEHOLDER ? '-' : given)}${explainStrayWord(given, argv)}`
}

/** A stray word is often the second half of an option's value. */
const explainStrayWord = (given: string, argv: readonly string[]): string => {
  const [option = '', first] = argv.slice(argv.lastIndexOf(given) - 2)
  if (['--faults', '-f', '--service', '--hosts'].includes(option))
    return `; separate the values by commas: ${option} ${first},${given}`
  if (['--option', '-o'].includes(option) && !first?.includes('='))
    return `; expected KEY=VALUE: ${option} ${first}=${given}`
  if (TIME_UNIT.test(given)) return `; ${DURATION_HINT}`
  return argv.some((word) => word.startsWith('--program'))
    ? '; if it is part of the command of --program, put that command in quotes'
    : ''
}

/**
 * `--no-color` is the option `color`, and `-wset` is `-w set`. A long name with one dash, such as `-seed`, is unknown.
 */
const isUnknownOption = (word: string, names: readonly string[]): boolean => {
  const [, long, short] = /^--(?:no-)?(.+)|^-([a-z])[\w-]*$/i.exec(word) ?? []
  const name = long ?? (short && names.includes(word.slice(1)) && word.length > 2 ? word : short)
  return name !== undefined && !names.includes(name)
}
