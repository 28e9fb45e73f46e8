/** Defines commands and parses their options. Every invalid option gives a one-line error. */

import parseBytes from 'bytes'
import type { CommandModule, Options, PositionalOptions } from 'yargs'
import { defined } from '../../results/defined.ts'
import { durationMs } from '../../results/duration.ts'
import { type FormatName, formatNames, type ReadOptions } from '../../results/formats/format.ts'
import { type ExitCode, UsageError } from '../errors.ts'
import type { OptionTexts } from '../plugin/options.ts'

/** A command: a yargs module whose handler returns the exit code. */
export interface Command {
  readonly command: string
  readonly describe: string
  /** Besides `--json`, which every command takes. */
  readonly options?: Readonly<Record<string, Options>>
  /** Positional arguments in their order; text unless they say otherwise. */
  readonly positional?: Readonly<Record<string, PositionalOptions>>
  readonly examples: readonly (readonly [command: string, what: string])[]
  /** Message at the first Ctrl-C, if the command has no faults to heal. */
  readonly interrupted?: string
  /** Runs the command. */
  run(args: Arguments, signal: AbortSignal): Promise<ExitCode>
}

/** Replaces `-` (standard input or output) while yargs parses, because yargs would drop it. */
export const DASH = '\u0000-'

/** Parsed arguments, read by name and type. */
export class Arguments {
  constructor(private readonly values: Readonly<Record<string, unknown>>) {}

  text(name: string): string | undefined {
    const [text, ...more] = this.texts(name)
    if (more.length > 0) throw new UsageError(`--${name}: given more than once`)
    return text
  }

  flag(name: string): boolean {
    return this.values[name] === true
  }

  /** A flag with three states: true, false (`--no-NAME`), or undefined if not given. */
  answer(name: string): boolean | undefined {
    const value = this.values[name]
    return typeof value === 'boolean' ? value : undefined
  }

  /** All values, after splitting each at commas. */
  list(name: string): readonly string[] {
    return this.texts(name).flatMap((text) => text.split(',').filter((part) => part !== ''))
  }

  texts(name: string): readonly string[] {
    const value = this.values[name]
    const texts = value === undefined ? [] : [value].flat().map(String)
    return texts.map((text) => (text === DASH ? '-' : text))
  }

  /** A whole number within bounds. @throws UsageError naming the option, the value and the expected range */
  whole(name: string, from: number, to: number): number | undefined {
    const text = this.text(name)
    if (text === undefined) return undefined
    const number = text.trim() === '' ? Number.NaN : Number(text)
    if (number >= from && number <= to && Number.isInteger(number)) return number
    throw new UsageError(`--${name} ${text}: expected a whole number from ${from} to ${to}`)
  }

  /** A duration such as 90s, 5m or a plain number of seconds; in ms. */
  durationMs(name: string): number | undefined {
    const text = this.text(name)
    if (text === undefined) return undefined
    const ms = durationMs(text)
    if (ms !== undefined) return ms
    throw new UsageError(`--${name} ${text}: expected a duration such as 60s or 5m`)
  }

  /** A size such as 2GB; in bytes. */
  bytes(name: string): number | undefined {
    const text = this.text(name)
    if (text === undefined) return undefined
    const value = parseBytes.parse(text)
    if (value !== null && value > 0) return value
    throw new UsageError(`--${name} ${text}: expected a size such as 512MB or 2GB`)
  }
}

/** Converts a command for yargs; `done` receives the exit code. */
export const toYargsModule = (
  command: Command,
  signal: AbortSignal,
  done: (code: ExitCode) => void,
): CommandModule => ({
  command: command.command,
  describe: command.describe,
  builder: (yargs) => {
    const { positional = {}, examples, options } = command
    for (const [name, more] of Object.entries(positional))
      yargs.positional(name, { type: 'string', ...more })
    // yargs would break long example commands into several lines, which cannot be copied.
    const lines = examples.map(([line, what]) => `  npx schism ${line}\n      ${what}`)
    return yargs
      .options({ ...options, json: options?.json ?? jsonOption })
      .epilogue(['Examples:', ...lines].join('\n'))
  },
  handler: async (args) => done(await command.run(new Arguments(args), signal)),
})

/** An option with a value, as text. */
export const valueOption = (describe: string, more: Options = {}): Options => ({
  type: 'string',
  describe,
  requiresArg: true,
  ...more,
})

export const runArgument: PositionalOptions = {
  describe: 'ID of a run or a part of it, latest, or the folder of a run',
}

export const storeOption: Options = valueOption('folder with all runs', { default: 'results/runs' })

export const budgetOptions: Readonly<Record<string, Options>> = {
  budget: valueOption('time limit for each check, such as 5m; after it the verdict is unknown', {
    default: '60s',
  }),
  memory: valueOption(
    'memory limit for each check, such as 2GB; beyond it the verdict is unknown',
    { default: '2GB' },
  ),
}

/** Options for reading history files. */
export const readOptions: Readonly<Record<string, Options>> = {
  format: valueOption('format of the files; default: detected', { choices: formatNames }),
  independent: {
    type: 'boolean',
    describe: 'every value is [key value], as in jepsen.independent; default: detected',
  },
  'sort-by-time': {
    type: 'boolean',
    describe: 'sort events by time instead of by line, for merged logs of several clients',
  },
}

export const parseReadOptions = (args: Arguments): ReadOptions => {
  const format = args.text('format') as FormatName | undefined
  const independent = args.answer('independent')
  return {
    ...defined({ format, independent }),
    ...(args.flag('sort-by-time') ? { sortByTime: true } : {}),
  }
}

export const jsonOption: Options = { type: 'boolean', describe: 'print one JSON document' }

/** Prints what `--json` asks for. */
export const printJson = (document: object): void =>
  console.log(JSON.stringify({ version: 1, ...document }, null, 2))

export const parseBudget = (args: Arguments): { budgetMs: number; memoryBytes: number } => ({
  budgetMs: args.durationMs('budget')!,
  memoryBytes: args.bytes('memory')!,
})

/** Parses `name=value` pairs. @throws UsageError for anything else */
export const parseOptionValues = (pairs: readonly string[]): OptionTexts =>
  Object.fromEntries(
    pairs.map((pair) => {
      const at = pair.indexOf('=')
      if (at < 1) throw new UsageError(`--option ${pair}: expected name=value`)
      return [pair.slice(0, at), pair.slice(at + 1)]
    }),
  )
