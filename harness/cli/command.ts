/** Defines commands and parses their options. Every invalid option gives a one-line error. */
import type { Argv, Options } from 'yargs'
import { describeDefault, type OptionDeclaration, type OptionValue, parseOption } from '../../checkers/core/options.ts'
import type { Conclusion } from '../../results/contracts/outcome.ts'
import {
  type ParameterName,
  parseParameter,
  type RunParameters,
  runParameters,
  toOptionName,
} from '../../results/contracts/run-parameters.ts'
import { omitUndefined } from '../../results/defined.ts'
import { foldText } from '../../results/report/wrap.ts'
import { UsageError } from '../base/errors.ts'
import { sanitizeText } from '../base/foreign-text.ts'

/** The headings under which `--help` lists options, in their order. */
export const optionGroups = {
  common: 'Common options:',
  system: 'Your own system:',
  run: 'Workload and backend:',
  faults: 'Faults:',
  expectations: 'What must hold:',
  search: 'Search:',
  own: 'Options:',
  execution: 'Execution:',
  output: 'Output:',
} as const

/** Declares a command-line option: the same fields as a plug-in's option, plus a few for the CLI. */
export type CommandOption = OptionDeclaration & {
  readonly alias?: string
  /** The heading under which `--help` lists the option. Default: `own`. */
  readonly group?: keyof typeof optionGroups
  /** The option may be given several times. With `words`, it also consumes the arguments that follow it. */
  readonly repeats?: 'option' | 'words'
  readonly isRequired?: true
  /** The option may be given without a value, which yields an empty string. */
  readonly mayBeBare?: true
}
export type CommandOptions = Readonly<Record<string, CommandOption>>

/** The parsed value of each option. */
export type ParsedOptionValues<O extends CommandOptions> = {
  readonly [Name in keyof O]: O[Name] extends { readonly repeats: string }
    ? readonly string[]
    : O[Name] extends { readonly default: unknown } | { readonly isRequired: true }
      ? OptionValue<O[Name]>
      : OptionValue<O[Name]> | undefined
}

/** Options of every command. */
export const commonOptions = {
  json: { type: 'flag', summary: 'print one JSON document', group: 'output' },
  quiet: { type: 'flag', summary: 'print results only, no progress', group: 'output' },
  color: {
    type: 'flag',
    summary: 'colored output; default: on a terminal; respects NO_COLOR and FORCE_COLOR',
    group: 'output',
  },
  verbose: { type: 'flag', summary: 'print all details of a violation, and stack traces', group: 'output' },
} as const satisfies CommandOptions

export type Arguments<O extends CommandOptions = Record<never, never>> = ParsedOptionValues<O> &
  ParsedOptionValues<typeof commonOptions> & {
    /** The parameters of a run that the user has given. */
    readonly parameters: Partial<RunParameters>
    /** The words after `--`, for a command that takes another. */
    readonly command?: readonly string[]
  }

/** A command's line in `schism --help`. */
export interface CommandSummary {
  /** The name, followed by the positional arguments, such as `show <run>`. */
  readonly command: string
  readonly describe: string
}

export type Command = CommandSummary & CommandDefinition

export interface CommandDefinition<
  P extends CommandOptions = CommandOptions,
  O extends CommandOptions = CommandOptions,
> {
  readonly positional?: P
  readonly options?: O
  /**
   * The run parameters that the command accepts. A string replaces the default that `--help` shows for the parameter.
   */
  readonly parameters?: { readonly [Name in ParameterName]?: string | undefined }
  /** At most ten options, which the help lists first. A command with few options needs none. */
  readonly common?: readonly string[]
  readonly examples: readonly (readonly [command: string, what: string])[]
  /** The message to print at the first Ctrl-C. Commands that inject no faults set it to replace the usual message. */
  readonly interrupted?: string
  /** Set if the words after `--` are a command of the user's. schism reads no option among them. */
  readonly takesCommand?: true
  /** Runs the command. The worst of its conclusions is the exit code. */
  run(args: Arguments<P & O>, signal: AbortSignal): Promise<readonly Conclusion[]>
}

/** Type-checks a command against its own options, and widens it to the general type. */
export const defineCommand = <const P extends CommandOptions, const O extends CommandOptions>(
  command: CommandDefinition<P, O>,
): CommandDefinition => command as unknown as CommandDefinition

/** Replaces `-` (standard input or output) while yargs parses, because yargs would drop it. */
export const DASH_PLACEHOLDER = '\u0000-'

const parameterGroups: Readonly<Partial<Record<ParameterName, keyof typeof optionGroups>>> = {
  faults: 'faults',
  template: 'faults',
  faultIntervalS: 'faults',
  lenientFaults: 'faults',
  quietTimeS: 'faults',
  promise: 'expectations',
  assertions: 'expectations',
  expect: 'expectations',
  recoveryTimeoutMs: 'expectations',
  expectLatency: 'expectations',
  expectMessagesPerOp: 'expectations',
  expectAvailability: 'expectations',
}

const namesOfParameters = ({ parameters = {} }: CommandDefinition) =>
  Object.keys(parameters) as readonly ParameterName[]

/** All options of a command, its run parameters and the common ones included. */
export const listOptions = (command: CommandDefinition): CommandOptions => {
  const parameters = namesOfParameters(command).map((name) => {
    const { default: _, ...declaration }: CommandOption = runParameters[name]
    const usually = command.parameters![name] ?? describeDefault(runParameters[name])
    const group = parameterGroups[name] ?? 'run'
    return [toOptionName(name), { ...declaration, group, ...omitUndefined({ usually }) }]
  })
  return { ...Object.fromEntries(parameters), ...command.options, ...commonOptions }
}

/** The default is part of the description, because hiding the types in yargs' help also hides the defaults. */
export const describeOption = (option: CommandOption): string => {
  const usually = option.type === 'flag' ? undefined : describeDefault(option)
  return usually === undefined ? option.summary : `${option.summary} [default: ${usually}]`
}

const toYargsOption = (option: CommandOption): Options => {
  const { type, summary, alias, repeats, isRequired, mayBeBare } = option
  if (type === 'flag') return { describe: summary, type: 'boolean', ...omitUndefined({ alias }) }
  return {
    describe: describeOption(option),
    type: 'string',
    requiresArg: !mayBeBare,
    ...omitUndefined({ alias, demandOption: isRequired }),
    ...(type === 'choice' && { choices: option.choices }),
    ...(repeats === 'words' && { array: true }),
  }
}

/** Tells yargs the options of a command. @param showsHelp whether help may be printed; if not, they are hidden */
export const declareOptions = (yargs: Argv, command: Command, showsHelp: boolean): Argv => {
  for (const [name, option] of Object.entries(command.positional ?? {})) {
    const { requiresArg: _, demandOption: __, ...positional } = toYargsOption(option)
    yargs.positional(name, { ...positional, type: 'string' })
  }
  const options = Object.entries(listOptions(command))
  for (const [name, option] of options)
    yargs.option(name, { ...toYargsOption(option), ...(!showsHelp && { hidden: true }) })
  if (!showsHelp) return yargs
  const { common = [] } = command
  for (const [group, heading] of Object.entries(optionGroups)) {
    const names =
      group === 'common'
        ? [...common]
        : options.flatMap(([name, one]) => ((one.group ?? 'own') === group && !common.includes(name) ? [name] : []))
    yargs.group(group === 'output' ? [...names, 'help'] : names, heading)
  }
  // Print the examples in the epilogue. yargs would wrap long example commands, and then they could not be copied.
  const lines = command.examples.map(([line, what]) => `  npx schism ${line}\n      ${what}`)
  return yargs.epilogue(['Examples:', ...lines].join('\n'))
}

/**
 * Parses raw option values into a command's arguments. @throws UsageError naming the option, the value and what was
 * expected
 */
export const parseArguments = (command: Command, given: Readonly<Record<string, unknown>>) => {
  const declared = { ...command.positional, ...command.options, ...commonOptions }
  const values = Object.entries<CommandOption>(declared).map(([name, option]) => {
    const texts = readTexts(given[name])
    if (option.repeats) return [name, texts]
    if (option.mayBeBare && texts[0] === '') return [name, '']
    const value = parseOnce(name, texts, (text) => parseOption(option, text))
    return [name, value ?? option.default]
  })
  const parameters = namesOfParameters(command).flatMap((name) => {
    const texts = readTexts(given[toOptionName(name)])
    const joined = name === 'faults' && texts.length > 0 ? [texts.join(',')] : texts
    const value = parseOnce(toOptionName(name), joined, (text) => parseParameter(name, text))
    return value === undefined ? [] : [[name, value]]
  })
  return { ...Object.fromEntries(values), parameters: Object.fromEntries(parameters) }
}

const readTexts = (value: unknown): readonly string[] =>
  value === undefined ? [] : [value].flat().map((one) => (one === DASH_PLACEHOLDER ? '-' : String(one)))

const parseOnce = (
  name: string,
  [text, ...more]: readonly string[],
  parse: (text: string) => { readonly value: unknown } | { readonly problem: string },
): unknown => {
  if (text === undefined) return undefined
  if (more.length > 0) throw new UsageError(`--${name}: given more than once`)
  const parsed = parse(text)
  if ('value' in parsed) return parsed.value
  throw new UsageError(`--${name} ${text || "''"}: ${parsed.problem}`)
}

/** Splits the values of an option at commas. */
export const splitLists = (texts: readonly string[]): readonly string[] =>
  texts.flatMap((text) => text.split(',').filter((part) => part !== ''))

/** Prints the versioned document for `--json`. */
export const printJson = (document: object): void => console.log(JSON.stringify({ version: 1, ...document }, null, 2))

/** Prints a result in words. */
export const printText = (text: string): void => console.log(foldText(text))

/** Prints a line that the user must see, also with `--quiet` or `--json`. */
export const warn = (line: string): void => console.error(foldText(`schism: ${sanitizeText(line)}`))

/** Matches the stray word in `--time-limit 2 min`. */
export const TIME_UNIT = /^(ms|s|m|h|(sec|second|min|minute|hour)s?)$/
export const DURATION_HINT = 'write a duration as one word, such as 30s or 5m'
