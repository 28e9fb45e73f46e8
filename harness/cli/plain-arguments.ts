/**
 * Reads a plain command line without yargs, which takes longer to load than Node takes to start. Anything else, such as
 * a mistake, `--help` or an unusual spelling, is left to yargs. A test compares the two.
 */
import { parseArgs } from 'node:util'
import { type Command, type CommandOption, type CommandOptions, listOptions, parseArguments } from './command.ts'

type Given = Readonly<Record<string, readonly (string | boolean)[] | undefined>>

/** Arguments that yargs treats specially: it strips quotes, takes `true` as the value of a flag, and splits `-ab`. */
const UNUSUAL = /^(|--|true|false|help)$|^-[^-].|^-\d|^-.*=($|["'-])|^["']/s

/**
 * Parses a simple command line without loading yargs. Returns undefined if yargs is needed.
 * @throws UsageError for an invalid value
 */
export const parsePlainArguments = (command: Command, [name, ...words]: readonly string[]) => {
  const [own, ...slots] = command.command.split(' ')
  if (name !== own || words.some((word) => UNUSUAL.test(word))) return undefined
  const options = listOptions(command)
  const read = readWords(options, words)
  const placed = read && placePositionals(slots, read.positionals)
  if (read === undefined || placed === undefined) return undefined
  const isPlain =
    Object.entries(options).every(([key, option]) => fits(option, read.values[key])) &&
    Object.entries(placed).every(([key, values]) => !(key in options) && hasChoices(command.positional?.[key], values))
  return isPlain ? parseArguments(command, { ...read.values, ...placed }) : undefined
}

const readWords = (
  options: CommandOptions,
  args: string[],
): { readonly values: Given; readonly positionals: readonly string[] } | undefined => {
  const declared = Object.entries(options).map(([name, { type, alias }]) => [
    name,
    {
      type: type === 'flag' ? 'boolean' : 'string',
      multiple: true,
      ...(alias?.length === 1 && { short: alias }),
    },
  ])
  try {
    const read = parseArgs({ args, options: Object.fromEntries(declared), allowPositionals: true })
    return { values: read.values as Given, positionals: read.positionals }
  } catch {
    // yargs will find the same mistake and produce the error message.
    return undefined
  }
}

/**
 * Assigns words to positional arguments. Returns undefined if there are too few or too many words.
 * @param slots such as `<run>`, `[system]` and `<input..>`
 */
const placePositionals = (slots: readonly string[], words: readonly string[]): Given | undefined => {
  const left = [...words]
  const placed: Record<string, readonly string[]> = {}
  for (const slot of slots) {
    const taken = left.splice(0, slot.includes('..') ? left.length : 1)
    if (taken.length === 0 && slot.startsWith('<')) return undefined
    placed[slot.replaceAll(/[<>[\].]/g, '')] = taken
  }
  return left.length === 0 ? placed : undefined
}

const fits = (option: CommandOption, values: Given[string]): boolean => {
  if (values === undefined) return !option.isRequired
  if (option.repeats === 'words' || option.mayBeBare) return false
  // Leave unexpected repeats to yargs, which merges or counts some of them.
  if (values.length > 1 && option.repeats === undefined) return false
  return hasChoices(option, values)
}

const hasChoices = (option: CommandOption | undefined, values: Given[string] = []): boolean =>
  option?.type !== 'choice' || values.every((value) => option.choices.includes(String(value)))
