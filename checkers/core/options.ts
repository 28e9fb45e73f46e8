/**
 * How options are declared and parsed. Systems, workloads, checkers and templates all use these declarations.
 * They are plain data and live here, because `checkers/` imports nothing.
 */

interface Described<Value> {
  /** One line for help texts. It leaves out the range and the unit, which are shown beside it. */
  readonly summary: string
  readonly default?: Value
  /** For an option without a default: a description of what happens if the user does not set it. */
  readonly usually?: string
  /** The values that a hunt chooses from if the user sets none. */
  readonly drawn?: readonly Value[]
  /** The oldest version of the system that accepts the `drawn` values. A hunt of an older one keeps the default. */
  readonly drawnSince?: string
  /** For a workload's option whose default causes much work: the value in most runs of a hunt on virtual time. */
  readonly light?: Value
}

/** A numeric option with an inclusive range. */
interface Bounded extends Described<number> {
  readonly min: number
  readonly max: number
}

export interface ChoiceOption extends Described<string> {
  readonly type: 'choice'
  readonly choices: readonly string[]
}

/** A numeric option. The user writes a bare number; `unit` only appears in help texts and is omitted for counts. */
export interface NumberOption extends Bounded {
  readonly type: 'integer' | 'number'
  readonly unit?: string
}

/** The user writes `500ms`, `90s`, `5 minutes` or a number of seconds. The value, bounds and default are in `unit`. */
export interface DurationOption extends Bounded {
  readonly type: 'duration'
  readonly unit: 'ms' | 's'
}

/** The user writes `512MB`, `2GB` or a number of bytes; 1KB is 1024 bytes. The value, bounds and default are bytes. */
export interface SizeOption extends Bounded {
  readonly type: 'size'
}

/** An option that accepts any non-empty string. */
export interface TextOption extends Described<string> {
  readonly type: 'text'
}

/** The user writes `yes` or `no`; `true`, `on`, `1` and their opposites work too. */
export interface FlagOption extends Described<boolean> {
  readonly type: 'flag'
}

export type OptionDeclaration = ChoiceOption | NumberOption | DurationOption | SizeOption | TextOption | FlagOption

/** Declarations by the name of the option, which is in kebab-case. */
export type OptionDeclarations = Readonly<Record<string, OptionDeclaration>>

/** The type of an option's parsed value: one of its choices, a string, a boolean or a number. */
export type OptionValue<D extends OptionDeclaration = OptionDeclaration> = D extends ChoiceOption
  ? D['choices'][number]
  : D extends TextOption
    ? string
    : D extends FlagOption
      ? boolean
      : number

/** The value of each declared option. It is undefined if the option has no default and the user did not set it. */
export type DeclaredValues<O extends OptionDeclarations = OptionDeclarations> = {
  readonly [Name in keyof O]: O[Name] extends { readonly default: unknown }
    ? OptionValue<O[Name]>
    : OptionValue<O[Name]> | undefined
}

/**
 * Parses the text that a user wrote for an option. Never throws.
 * @returns the value, or a problem such as `expected an integer from 1 to 5`. The caller adds the option's name.
 * @example
 * parseOption({ type: 'duration', summary: 'timeout', unit: 'ms', min: 10, max: 60_000 }, '2s') // { value: 2000 }
 */
export const parseOption = <D extends OptionDeclaration>(
  declaration: D,
  text: string,
): { readonly value: OptionValue<D> } | { readonly problem: string } => {
  const value = parseText(declaration, text)
  return isValidOptionValue(declaration, value)
    ? { value }
    : { problem: `expected ${describeValidValues(declaration)}` }
}

/** Whether a value has the declared type and lies within the declared range or choices. */
export const isValidOptionValue = <D extends OptionDeclaration>(
  declaration: D,
  value: unknown,
): value is OptionValue<D> => {
  switch (declaration.type) {
    case 'choice':
      return typeof value === 'string' && declaration.choices.includes(value)
    case 'text':
      return typeof value === 'string' && value !== ''
    case 'flag':
      return typeof value === 'boolean'
    case 'integer':
    case 'size':
      return Number.isSafeInteger(value) && isWithin(declaration, value)
    default:
      return isWithin(declaration, value)
  }
}

/** Describes the valid values of an option, such as `an integer from 0 to 60000 (ms)` or `leader or any`. */
export const describeValidValues = (declaration: OptionDeclaration): string => {
  if (declaration.type === 'choice') return declaration.choices.join(' or ')
  if (declaration.type === 'text') return 'a text that is not empty'
  if (declaration.type === 'flag') return 'yes or no'
  const min = formatOption(declaration, declaration.min)
  const max = formatOption(declaration, declaration.max)
  const range = `from ${min} to ${max}`
  if (declaration.type === 'duration') return `a duration ${range}, such as 30s or 5m`
  if (declaration.type === 'size') return `a size ${range}, such as 512MB or 2GB`
  const unit = declaration.unit === undefined ? '' : ` (${declaration.unit})`
  return `${declaration.type === 'integer' ? 'an integer' : 'a number'} ${range}${unit}`
}

/** Writes a value as a text that `parseOption` parses to the same value. */
export const formatOption = (declaration: OptionDeclaration, value: OptionValue): string => {
  if (typeof value === 'boolean') return value ? 'yes' : 'no'
  if (typeof value === 'string') return value
  if (declaration.type === 'size') return formatQuantity(value, sizeUnits)
  if (declaration.type !== 'duration') return String(value)
  return formatQuantity(scale(value, declaration.unit === 's' ? 1000 : 1), durationUnits)
}

/** Formats an option's default for help texts. Returns undefined if the option has neither `default` nor `usually`. */
export const describeDefault = (declaration: OptionDeclaration): string | undefined =>
  declaration.default === undefined ? declaration.usually : formatOption(declaration, declaration.default)

interface Unit {
  readonly symbol: string
  readonly factor: number
  readonly spellings: RegExp
}

/** Duration units in ms, from the largest to the smallest. A number without a unit means seconds. */
const durationUnits: readonly Unit[] = [
  { symbol: 'd', factor: 86_400_000, spellings: /^(d|days?)$/i },
  { symbol: 'h', factor: 3_600_000, spellings: /^(h|hrs?|hours?)$/i },
  { symbol: 'm', factor: 60_000, spellings: /^(m|mins?|minutes?)$/i },
  { symbol: 's', factor: 1000, spellings: /^(|s|secs?|seconds?)$/i },
  { symbol: 'ms', factor: 1, spellings: /^(ms|msecs?|milliseconds?)$/i },
]

const sizeUnits: readonly Unit[] = [
  { symbol: 'TB', factor: 2 ** 40, spellings: /^t(i?b)?$/i },
  { symbol: 'GB', factor: 2 ** 30, spellings: /^g(i?b)?$/i },
  { symbol: 'MB', factor: 2 ** 20, spellings: /^m(i?b)?$/i },
  { symbol: 'KB', factor: 2 ** 10, spellings: /^k(i?b)?$/i },
  { symbol: 'B', factor: 1, spellings: /^b?$/i },
]

const parseText = (declaration: OptionDeclaration, text: string): unknown => {
  switch (declaration.type) {
    case 'choice':
    case 'text':
      return text
    case 'flag':
      if (/^(yes|true|on|1)$/.test(text)) return true
      return /^(no|false|off|0)$/.test(text) ? false : undefined
    case 'duration':
      return scale(parseQuantity(text, durationUnits), declaration.unit === 's' ? 1 / 1000 : 1)
    case 'size':
      return Math.floor(parseQuantity(text, sizeUnits))
    default:
      return parseNumber(text)
  }
}

/** Parses a decimal number, or returns NaN. `Number` alone would also accept an empty string, `0x10` and `Infinity`. */
const parseNumber = (text: string): number =>
  // Adding zero turns -0 into 0, which is how it would be formatted.
  /^-?(\d+(\.\d*)?|\.\d+)(e[+-]?\d+)?$/.test(text) ? Number(text) + 0 : Number.NaN

/** Parses a number with a unit, such as `5m`, and converts it to the smallest unit. Returns NaN for invalid text. */
const parseQuantity = (text: string, units: readonly Unit[]): number => {
  const [, number = '', spelling = ''] = /^(\S*[\d.]) ?([a-z]*)$/i.exec(text) ?? []
  const unit = units.find(({ spellings }) => spellings.test(spelling))
  return parseNumber(number) * (unit?.factor ?? Number.NaN)
}

/** Formats an amount in the largest unit that divides it evenly: 120,000 ms becomes `2m`. */
const formatQuantity = (amount: number, units: readonly Unit[]): string => {
  const unit = units.find(({ factor }) => amount >= factor && amount % factor === 0) ?? units.at(-1)!
  return `${amount / unit.factor}${unit.symbol}`
}

/** Multiplies, and removes the rounding error: 1.1 s are 1100 ms, not 1100.0000000000002. */
const scale = (value: number, factor: number): number => Number((value * factor).toPrecision(15))

const isWithin = ({ min, max }: Bounded, value: unknown): boolean =>
  typeof value === 'number' && value >= min && value <= max
