/** Parses option strings into the values that plug-ins receive, and validates the option declarations of plug-ins. */
import {
  type DeclaredValues,
  describeValidValues,
  formatOption,
  isValidOptionValue,
  type OptionDeclaration,
  type OptionDeclarations,
  parseOption,
} from '../../checkers/core/options.ts'
import { parameterNames, toOptionName } from '../../results/contracts/run-parameters.ts'
import type { Options, OptionTexts, OptionValues } from '../plugin/options.ts'
import { UsageError } from './errors.ts'
import { formatDidYouMean } from './suggestion.ts'

/**
 * Every `settle` can also be given as a number of milliseconds, in `settle-ms` or `grace-ms`, unless a plug-in declares
 * that name itself. A later option wins, as the user's does over a stored one, but `grace-ms` never over `settle-ms`.
 */
export const normalizeSettle = (given: OptionTexts, declared: OptionDeclarations): OptionTexts => {
  const entries = Object.entries(given).flatMap(([name, text]): [string, string][] => {
    const isSettle = ['settle-ms', 'grace-ms'].includes(name) && 'settle' in declared && !(name in declared)
    if (!isSettle) return [[name, text]]
    return name === 'grace-ms' && 'settle-ms' in given ? [] : [['settle', `${text}ms`]]
  })
  return Object.fromEntries(entries)
}

/**
 * Parses the options that a user gave, and adds the defaults of the others.
 * @param place prefix of error messages, such as `--option` or `--template swizzle:`
 * @throws UsageError for an unknown name or a value that is not allowed
 * @example parseOptions(workload.options, { 'ops-per-key': '20' }) // { 'ops-per-key': 20, values: 'unique', … }
 */
export function parseOptions(declared: Options, given: OptionTexts, place?: string): OptionValues
export function parseOptions(declared: OptionDeclarations, given: OptionTexts, place?: string): DeclaredValues
export function parseOptions(declared: OptionDeclarations, texts: OptionTexts, place = '--option'): DeclaredValues {
  const given = normalizeSettle(texts, declared)
  const names = Object.keys(declared)
  const unknown = Object.keys(given).find((name) => !names.includes(name))
  if (unknown !== undefined) {
    const name = toKebabCase(unknown)
    const isOfRun = place === '--option' && parameterNames.map(toOptionName).includes(name)
    const hint = isOfRun ? `; a run has a separate option --${name}` : ''
    throw new UsageError(`${place} ${unknown}: unknown${hint}${formatDidYouMean(name, names)}`)
  }
  const values = Object.entries(declared).map(([name, declaration]) => {
    if (!Object.hasOwn(given, name)) return [name, declaration.default]
    const parsed = parseOption(declaration, given[name]!)
    if ('value' in parsed) return [name, parsed.value]
    throw new UsageError(`${place} ${name}=${given[name]}: ${parsed.problem}`)
  })
  return Object.fromEntries(values)
}

/**
 * The values that one plug-in receives from the options of a run. It sees only the options that it declares.
 * @throws UsageError for a value that is not allowed, which an edited `run.json` may contain
 */
export const readDeclaredOptions = ({ options }: { readonly options: Options }, texts: OptionTexts): OptionValues => {
  const own = Object.entries(normalizeSettle(texts, options)).filter(([name]) => Object.hasOwn(options, name))
  return parseOptions(options, Object.fromEntries(own))
}

/** Checks the given options, and returns the text of every declared one, as a run stores it. @throws UsageError */
export const completeOptions = (declared: Options, given: OptionTexts): OptionTexts => {
  const values = Object.entries(parseOptions(declared, given))
  return Object.fromEntries(values.map(([name, value]) => [name, formatOption(declared[name]!, value)]))
}

/** The options of a system and a workload together. @throws UsageError if both declare the same name */
export const mergeOptions = (
  system: { readonly options: Options },
  workload: { readonly options: Options; readonly file?: string },
): Options => {
  const shared = Object.keys(workload.options).find((name) => Object.hasOwn(system.options, name))
  if (shared === undefined) return { ...system.options, ...workload.options }
  const workloadName = workload.file === undefined ? 'the workload' : `the workload ${workload.file}`
  throw new UsageError(`the system and ${workloadName} both declare the option ${shared}: rename one of them`)
}

/**
 * Validates declarations that were not type-checked, such as those in a user's file.
 * @returns the first problem, such as `options.keys.max: expected a number, found nothing`; undefined if there is none
 */
export const findDeclarationProblem = (declared: object): string | undefined => {
  for (const [name, declaration] of Object.entries(declared)) {
    if (!/^[a-z][a-z\d]*(-[a-z\d]+)*$/.test(name))
      return `options.${name}: expected a name in kebab-case, such as ${toKebabCase(name)}`
    if (typeof declaration !== 'object' || declaration === null)
      return `options.${name}: expected an object with type, summary and default, found ${quote(declaration)}`
    const wrong = findWrongField(declaration) ?? findWrongValue(declaration)
    if (wrong === undefined) continue
    const [field, expected] = wrong
    return `options.${name}.${field}: expected ${expected}, found ${quote(declaration[field])}`
  }
  return undefined
}

type WrongField = readonly [field: string, expected: string]

const boundedTypes: readonly unknown[] = ['integer', 'number', 'duration', 'size']
const types: readonly unknown[] = ['choice', ...boundedTypes, 'text', 'flag']

const findWrongField = (fields: Readonly<Record<string, unknown>>): WrongField | undefined => {
  const { type, summary, choices, min, max, unit } = fields
  if (!types.includes(type)) return ['type', `one of ${types.join(', ')}`]
  if (typeof summary !== 'string') return ['summary', 'a text']
  if (type === 'choice' && !isListOf(choices, (choice) => typeof choice === 'string'))
    return ['choices', 'a list of texts']
  if (!boundedTypes.includes(type)) return undefined
  if (!Number.isFinite(min)) return ['min', 'a finite number']
  if (!Number.isFinite(max) || Number(max) < Number(min)) return ['max', `a finite number of at least ${min}`]
  return type === 'duration' && unit !== 'ms' && unit !== 's' ? ['unit', 'ms or s'] : undefined
}

const findWrongValue = (declaration: OptionDeclaration): WrongField | undefined => {
  const expected = describeValues(declaration)
  const { drawn } = declaration
  if (!isValidOptionValue(declaration, declaration.default)) return ['default', expected]
  if (drawn === undefined || isListOf(drawn, (value) => isValidOptionValue(declaration, value))) return undefined
  return ['drawn', `a list in which each value is ${expected}`]
}

/**
 * Describes the values allowed in a declaration, such as for its default. These are parsed values: a duration is a
 * number, not `5s`.
 */
const describeValues = (declaration: OptionDeclaration): string => {
  if (declaration.type === 'flag') return 'true or false'
  if (declaration.type === 'duration') return describeValidValues({ ...declaration, type: 'number' })
  if (declaration.type !== 'size') return describeValidValues(declaration)
  return describeValidValues({ ...declaration, type: 'integer', unit: 'bytes' })
}

const isListOf = (list: unknown, isItem: (item: unknown) => boolean): boolean =>
  Array.isArray(list) && list.length > 0 && list.every(isItem)

const quote = (value: unknown): string => {
  if (value === undefined) return 'nothing'
  return typeof value === 'string' || typeof value === 'object' ? JSON.stringify(value) : String(value)
}

const toKebabCase = (name: string): string =>
  name
    .replaceAll(/([a-z\d])([A-Z])/g, '$1-$2')
    .replaceAll('_', '-')
    .toLowerCase()
