/** Compares what a run has seen with a pattern (`patterns.ts`). */

import { type Amount, compareAmounts, type WrongField } from '../../../core/cause.ts'
import { fieldsOf } from '../../../core/js-values.ts'
import { pluralize } from '../../../shared/format.ts'
import { quoteValue } from '../calls.ts'
import { isPlaceholder, listOtherEntries, type Pattern, pairUp, SECRET, SPACES, typeOf } from './patterns.ts'

/** A value, and the pattern that it should fit. */
export interface Comparison {
  readonly pattern: Pattern
  readonly value: unknown
  readonly path: string
}

/** Most differences are only counted, so their text is made on demand. */
export interface Difference extends WrongField {
  readonly describe: () => string
  /** Set if a whole number in a field that is named like an ID is another one. */
  readonly isOtherId?: boolean
}

const MAX_QUOTE = 70
const quote = (value: unknown): string => quoteValue(value).replace(new RegExp(`(?<=^.{${MAX_QUOTE}}).+`), '…')

const splitWords = (text: unknown, pattern: Pattern): readonly string[] =>
  `${text}`.split(pattern.kind === 'words' ? pattern.separator : SPACES)

/** Quotes two long texts from where they part. */
const describeTexts = ({ pattern, value, path }: Comparison): string => {
  const [found, expected] = [value, pattern.example].map((text) => splitWords(text, pattern))
  const isFixed = (nth: number) => pattern.kind !== 'words' || (pattern.items[nth]?.kind ?? 'same') === 'same'
  const first = found!.findIndex((word, nth) => word !== expected![nth] && isFixed(nth))
  const from = Math.max(0, (first < 0 ? found!.length : first) - 6)
  const [ours, theirs] = [found!, expected!].map((words) => quote((from > 0 ? '…' : '') + words.slice(from).join('')))
  return `${path} is ${ours} instead of ${theirs}`
}

const describeValues = (comparison: Comparison): string => {
  const { pattern, value, path } = comparison
  if (typeof value === 'string' && typeof pattern.example === 'string') return describeTexts(comparison)
  return value === undefined ? `${path} is missing` : `${path} is ${quote(value)} instead of ${quote(pattern.example)}`
}

const ID_NAME = /([._]id|Id|ID)$/

/** Decimal numbers often come as text. */
const toNumber = (value: unknown): number =>
  typeof value === 'number' || (typeof value === 'string' && value !== '') ? Number(value) : Number.NaN

const findAmount = (value: unknown, example: unknown): Amount | undefined => {
  if (value === undefined) return 'too-little'
  const [found, expected] = [toNumber(value), toNumber(example)]
  return Number.isNaN(found - expected) || found === expected ? undefined : compareAmounts(found, expected)
}

const toDifference = (comparison: Comparison): Difference => {
  const { pattern, value, path } = comparison
  const amount = findAmount(value, pattern.example)
  const isOtherId = ID_NAME.test(path) && [value, pattern.example].every((one) => Number.isInteger(toNumber(one)))
  return { path, ...(amount && { amount }), isOtherId, describe: () => describeValues(comparison) }
}

/** Splits a comparison into those of its parts. The value must have the type of the pattern. */
const listParts = ({ pattern, value, path }: Comparison): readonly Comparison[] => {
  if (pattern.kind === 'object') {
    const object = value as Record<string, unknown>
    const fields = [...pattern.fields].map(([name, part]) => ({
      pattern: part,
      value: object[name],
      path: `${path}.${name}`,
    }))
    return [...fields, { pattern: pattern.others, value: listOtherEntries(object, [...pattern.fields.keys()]), path }]
  }
  if (!('items' in pattern)) return []
  const items = typeof value === 'string' ? splitWords(value, pattern) : (value as readonly unknown[])
  return pattern.items.map((item, nth) => ({ pattern: item, value: items[nth], path: `${path}[${nth}]` }))
}

const compareBag = (patterns: readonly Pattern[], items: readonly unknown[], path: string): readonly Difference[] => {
  const fitsInPlace = (pattern: Pattern, nth: number) => compare({ pattern, value: items[nth], path }).length === 0
  if (patterns.length === items.length && patterns.every(fitsInPlace)) return []
  const table = patterns.map((pattern) =>
    items.map((value, nth) => compare({ pattern, value, path: `${path}[${nth}]` })),
  )
  const columns = pairUp(table.map((row) => row.map(({ length }) => length)))
  const lengths = `${path} has ${pluralize(items.length, 'item')} instead of ${patterns.length}`
  const extra = (item: unknown): Difference => ({
    path,
    amount: 'too-much',
    describe: () => `${lengths}, with ${quote(item)}`,
  })
  const missing = (item: unknown): Difference => ({
    path,
    amount: 'too-little',
    describe: () => `${lengths}, without ${quote(item)}`,
  })
  return [
    ...items.flatMap((item, nth) => (columns.includes(nth) ? [] : extra(item))),
    ...patterns.flatMap(({ example }, row) => (columns[row]! < 0 ? missing(example) : [])),
    ...table.flatMap((row, nth) => row[columns[nth]!] ?? []),
  ]
}

/** Lists the differences, apart from those of IDs. */
export const compare = (comparison: Comparison): readonly Difference[] => {
  const { pattern, value, path } = comparison
  const whole = () => [toDifference(comparison)]
  const isLeaf = typeof value !== 'object' || value === null
  if (typeOf(value) !== typeOf(pattern.example) || (isLeaf && isPlaceholder(`${value}`, pattern))) return whole()
  if (pattern.kind === 'same') return value === pattern.example ? [] : whole()
  if (Array.isArray(value) && 'items' in pattern && (pattern.kind === 'bag' || value.length !== pattern.items.length))
    return compareBag(pattern.items, value, path)
  const parts = listParts(comparison)
  if (pattern.kind === 'words')
    return splitWords(value, pattern).length === parts.length && parts.flatMap(compare).length === 0 ? [] : whole()
  if (pattern.kind !== 'object' || Number(fieldsOf(pattern.others.example).length) > 0) return parts.flatMap(compare)
  const unexpected = Object.keys(fieldsOf(value)).filter((name) => !pattern.fields.has(name))
  const extra = (name: string): Difference => ({
    path: `${path}.${name}`,
    amount: 'too-much',
    describe: () => `${path} has the field ${name}`,
  })
  return [...unexpected.map(extra), ...parts.slice(0, -1).flatMap(compare)]
}

type IdComparison = Comparison & { readonly pattern: { readonly kind: 'id' } }

const hasIds = (pattern: Pattern): boolean => {
  if (pattern.kind === 'object') return [...pattern.fields.values(), pattern.others].some(hasIds)
  return 'items' in pattern ? pattern.items.some(hasIds) : pattern.kind === 'id'
}

const findConflict = (id: IdComparison, earlier: readonly IdComparison[]): string | undefined => {
  const { values, space } = id.pattern
  // A signed token has the user and the second. So a step gets the same one again, if it is repeated sooner than in the
  // references.
  const mayRepeat = SECRET.test(values[0]!) && !id.path.includes('[')
  for (const { pattern, value, path } of earlier) {
    const equal = values.filter((one, run) => one === pattern.values[run]).length
    const isSame = `${value}` === `${id.value}`
    if (equal === values.length && !isSame) return `${id.path} is ${quote(id.value)}, but ${path} is ${quote(value)}`
    if (equal === 0 && isSame && space === pattern.space && !mayRepeat)
      return `${id.path} and ${path} are both ${quote(value)}`
  }
  return undefined
}

/** Items that differ only in their IDs can be paired in very many ways. */
const MAX_PAIRINGS = 5000
export const TOO_MANY_PAIRINGS = 'too many items differ only in their IDs'

/**
 * Searches for a consistent renaming of the IDs, by backtracking. `compare` must have found no difference.
 * @returns why there is none, or `TOO_MANY_PAIRINGS`; undefined if there is one
 */
export const compareIds = (comparisons: readonly Comparison[]): string | undefined => {
  let pairings = 0
  const solve = (open: Comparison[], bags: readonly Comparison[], bound: IdComparison[]): string | undefined => {
    const waiting = [...bags]
    for (const one of open) {
      if (!hasIds(one.pattern)) continue
      const conflict = one.pattern.kind === 'id' && findConflict(one as IdComparison, bound)
      if (conflict) return conflict
      if (one.pattern.kind === 'id') bound.push(one as IdComparison)
      else if (one.pattern.kind === 'bag') waiting.push(one)
      else open.push(...listParts(one))
    }
    return waiting[0] && pairFirstItem(waiting[0], waiting.slice(1), bound)
  }
  const pairFirstItem = (bag: Comparison, others: readonly Comparison[], bound: readonly IdComparison[]) => {
    const [pattern, ...items] = 'items' in bag.pattern ? bag.pattern.items : []
    const values = bag.value as readonly unknown[]
    let conflict: string | undefined
    for (const [nth, value] of values.entries()) {
      const item = { pattern: pattern!, value, path: `${bag.path}[]` }
      if (compare(item).length > 0) continue
      if (++pairings > MAX_PAIRINGS) return TOO_MANY_PAIRINGS
      const rest: Comparison = { ...bag, pattern: { kind: 'bag', example: [], items }, value: values.toSpliced(nth, 1) }
      if (!hasIds(rest.pattern) && compare(rest).length > 0) continue
      const found = solve([item, rest], others, [...bound])
      if (found === undefined || found === TOO_MANY_PAIRINGS) return found
      conflict ??= found
    }
    return conflict ?? `the items of ${bag.path} have other IDs`
  }
  return solve([...comparisons], [], [])
}
