/**
 * Learns what may vary in the answers of an application. The same calls run with other seeds, clocks and counters, and
 * what differs between these runs is noise. Sieve masks such values (Sun et al., "Automatic Reliability Testing for
 * Cluster Management Controllers", 2022). Here, IDs also keep their identity.
 *
 * Example: `{ id: 1, at: '00:00:03', name: 'a' }` and `{ id: 3001, at: '01:01:07', name: 'a' }` give a pattern with the
 * ID "1 3001", any text as `at`, and the name `a`. Wherever that pair occurs, a run must have one and the same value.
 */
import { isRecord } from '../../../core/js-values.ts'
import { quoteValue } from '../calls.ts'

/** The second run has clocks that are ahead by this much, so that each part of a time differs; s. */
export const CLOCK_SHIFT_S = 86_400 + 3600 + 60 + 1
/** Each of its counters is ahead by another multiple of this. */
export const COUNTER_SHIFT = 1000

/** `example` is the value in the first run. */
export type Pattern = { readonly example: unknown } & (
  | { readonly kind: 'same' }
  | { readonly kind: 'any'; readonly values: readonly string[] }
  /** Two IDs of one `space` that differ in each run stand for different things. */
  | { readonly kind: 'id'; readonly values: readonly string[]; readonly space: string }
  /** The items of a `bag` may come in any order. */
  | { readonly kind: 'list' | 'bag'; readonly items: readonly Pattern[] }
  | { readonly kind: 'words'; readonly items: readonly Pattern[]; readonly separator: RegExp }
  /** `others` is a bag of the entries whose names vary. */
  | { readonly kind: 'object'; readonly fields: ReadonlyMap<string, Pattern>; readonly others: Pattern }
)

export const typeOf = (value: unknown): string =>
  value === null ? 'null' : Array.isArray(value) ? 'list' : typeof value

/** What separates the words of a text, and the parts of a word such as a URL. */
export const SPACES = /([\s"'<>]+)/
const PUNCTUATION = /([/,;?=&]+)/
/** A text as short as "less than a minute" may vary in its number of words. Separators count too. */
const MAX_PHRASE_LENGTH = 7

/**
 * Gives each row a column, or -1. As many pairs as possible cost nothing (Kuhn's algorithm), and the others are chosen
 * greedily. Of equal columns, a row gets the first free one.
 */
export const pairUp = (costs: readonly (readonly number[])[]): readonly number[] => {
  const rows: number[] = costs[0]?.map(() => -1) ?? []
  const place = (row: number, tried: Set<number>): boolean => {
    const exact = costs[row]!.flatMap((cost, column) => (cost === 0 ? column : []))
    const canFree = (column: number) => !tried.has(column) && place(rows[column]!, tried.add(column))
    const column = exact.find((one) => rows[one] === -1) ?? exact.find(canFree)
    if (column !== undefined) rows[column] = row
    return column !== undefined
  }
  const open = new Set([...costs.keys()].filter((row) => !place(row, new Set())))
  const pairs = [...open].flatMap((row) => costs[row]!.map((cost, column) => ({ row, column, cost })))
  for (const { row, column } of pairs.sort((a, b) => a.cost - b.cost))
    if (rows[column] === -1 && open.delete(row)) rows[column] = row
  return costs.map((_, row) => rows.indexOf(row))
}

const listLeaves = (value: unknown, rename = (word: string) => word, path = ''): readonly string[] => {
  if (Array.isArray(value)) return value.flatMap((item) => listLeaves(item, rename, path))
  if (isRecord(value))
    return Object.entries(value).flatMap(([name, part]) => listLeaves(part, rename, `${path}.${name}`))
  return `${value}`.split(SPACES).map((word) => `${path}=${rename(word)}`)
}

/** Sorts `others` so that each is at the place of the item that it resembles most. */
const align = (items: readonly unknown[], others: readonly unknown[], rename: (word: string) => string) => {
  if (JSON.stringify(items) === JSON.stringify(others)) return others
  const theirs = others.map((other) => new Set(listLeaves(other)))
  const costs = items.map((item) => {
    const own = [...new Set(listLeaves(item, rename))]
    return theirs.map((leaves) => own.length + leaves.size - 2 * own.filter((leaf) => leaves.has(leaf)).length)
  })
  return pairUp(costs).map((column) => others[column])
}

/** The history numbers its secrets in the order of their first use. */
export const SECRET = /\*\*\*/
const TIME = /\d:\d\d|\d{8}[T_-]\d{6}|^20\d{12}$|^\W*\d+([-/.])\d+\1\d+\W*$/
const NUMBER_OR_WORD = /^(-?[\d.]+|[A-Z]?[a-z_-]+|[A-Z_]+)$/
/** Shorter words that vary are often equal by chance. */
const MIN_ID_LENGTH = 8

const isClockShift = (shift: number): boolean =>
  [1, 1e3, 1e6, 1e9].some((unit) => Math.abs(shift / unit / CLOCK_SHIFT_S - 1) < 0.01)

const areTimes = (values: readonly string[]): boolean =>
  isClockShift(Math.abs(Number(values[1]) - Number(values[0]))) || values.every((value) => TIME.test(value))

/** How programs print a time, or any value, that they do not have. */
const NO_TIME = /^(0$|0001-01-01|1970-01-01|\D*$)/
const NO_VALUE = /^(|0|undefined|null|nil|None|NaN)$/

/**
 * Whether a value is missing, although each reference has a time or an ID. A word such as "pending" counts if it is
 * far too short for an ID, because a random ID may lack digits too.
 */
export const isPlaceholder = (text: string, pattern: Pattern): boolean => {
  if (!('values' in pattern) || pattern.values.includes(text) || SECRET.test(text)) return false
  if (areTimes(pattern.values)) return NO_TIME.test(text)
  const isShortWord = !/\d/.test(text) && pattern.values.every(({ length }) => length > 2 * text.length)
  return pattern.kind === 'id' && (NO_VALUE.test(text) || isShortWord)
}

/** Whether two values are times or random tokens. Others may be two outcomes, such as "paid" and "refunded". */
const areTimesOrTokens = ([first, second]: readonly string[]): boolean =>
  isClockShift(Math.abs(Number(second) - Number(first))) ||
  [TIME, SECRET, /^(?=.*\d)\S{20,}$/].some((form) => form.test(first!) && form.test(second!))

/** Returns the space of an ID, or undefined for a time, a duration or a small random value. */
const findSpace = ([first, second]: readonly string[], path: string): string | undefined => {
  const shift = Math.abs(Number(second) - Number(first))
  if (TIME.test(first!)) return undefined
  if (Number.isNaN(shift)) return SECRET.test(first!) || second!.length >= MIN_ID_LENGTH ? path : undefined
  if (isClockShift(shift) || !Number.isInteger(shift) || shift < COUNTER_SHIFT) return undefined
  return shift % COUNTER_SHIFT === 0 ? `counter ${shift}` : path
}

/** What further experiments have shown, or what one of them assumes. */
interface Assumptions {
  /** The paths of states. They must have the value of the first run, although they vary. */
  readonly states?: ReadonlySet<string>
  /** Lets each value vary, so that only statuses, types, lengths and fields count. */
  readonly masksAll?: true
}

export class NoiseLearner {
  /** The paths of the values that may be anything, and of the IDs. */
  readonly masked = new Set<string>()
  readonly renamed = new Set<string>()
  /** Where the runs differ in a type, a length or a field. The pattern then demands what the first run has. */
  readonly disagreements: string[] = []
  /** Whether a value that varies may be a state of the application. A further reference must then tell. */
  mayHideOutcome = false
  /** The paths of the varying fields that hold a plain number or word. */
  readonly plainFields = new Set<string>()
  /** The random IDs so far, by their values in the first run. They tell which items of two lists belong together. */
  private readonly ids = new Map<string, readonly string[]>()

  constructor(private readonly assumed: Assumptions = {}) {}

  /** @param values what each run has at one place. The second run is the one with other clocks and counters */
  learn(values: readonly unknown[], path: string, isWord = false): Pattern {
    const [example] = values
    if (!this.agree(values.map(typeOf), `the type of ${path}`)) return this.learn([example, example], path)
    if (Array.isArray(example)) return this.learnList(values as unknown[][], path)
    if (isRecord(example)) return this.learnObject(values as Record<string, unknown>[], path)
    const texts = values.map(String)
    if (this.assumed.masksAll) return { kind: 'any', example, values: texts }
    if (texts.every((text) => text === texts[0]) && !SECRET.test(texts[0]!)) return { kind: 'same', example }
    for (const separator of [SPACES, PUNCTUATION]) {
      const words = texts.map((text) => text.split(separator))
      const [first, lengths] = [words[0]!, words.map(({ length }) => length)]
      const isLong = separator === SPACES && first.length > MAX_PHRASE_LENGTH
      if (
        isLong &&
        !this.agree(
          lengths.map((length) => (length + 1) / 2),
          `the number of words in ${path}`,
        )
      )
        return { kind: 'same', example }
      // A random token may have separators too, but no steady word between them.
      const isSteady = (word: string, nth: number) => nth % 2 === 0 && word && words.every((all) => all[nth] === word)
      if (first.length > 1 && new Set(lengths).size === 1 && first.some(isSteady))
        return { kind: 'words', example, separator, items: this.learnColumns(words, path, true) }
    }
    return this.learnVarying(example, texts, path, isWord)
  }

  private learnVarying(example: unknown, texts: readonly string[], path: string, isWord: boolean): Pattern {
    const space = texts.some((text) => text === '' || SPACES.test(text)) ? undefined : findSpace(texts, path)
    const mayBeState = !areTimesOrTokens(texts)
    this.mayHideOutcome ||= mayBeState
    if (mayBeState && !isWord && texts.every((text) => NUMBER_OR_WORD.test(text))) this.plainFields.add(path)
    // Background work may also use up the numbers of a counter.
    const isCounted = space !== undefined && /\d/.test(texts[0]!)
    if (this.assumed.states?.has(path) && !isCounted) return { kind: 'same', example }
    if (space === path) this.ids.set(texts[0]!, texts)
    this[space === undefined ? 'masked' : 'renamed'].add(path)
    return space === undefined ? { kind: 'any', example, values: texts } : { kind: 'id', example, values: texts, space }
  }

  agree(facts: readonly unknown[], what: string): boolean {
    const other = facts.findIndex((fact) => fact !== facts[0])
    if (other > 0) this.disagreements.push(`${what} is ${quoteValue(facts[0])} or ${quoteValue(facts[other])}`)
    return other < 0
  }

  private learnColumns(lists: readonly (readonly unknown[])[], path: string, areWords = false): readonly Pattern[] {
    const columns = lists[0]!.map((_, nth) => lists.map((list) => list[nth]))
    return columns.map((column) => this.learn(column, path, areWords))
  }

  /** A database returns rows in any order. But the places in a list of plain numbers have a meaning. */
  private learnList(lists: readonly (readonly unknown[])[], path: string): Pattern {
    const example = lists[0]!
    const lengths = lists.map(({ length }) => length)
    const aligned = this.agree(lengths, `the length of ${path}`)
      ? lists.map((one, run) => align(example, one, (word) => this.ids.get(word)?.[run] ?? word))
      : undefined
    const isOrdered = lists.every((list) =>
      list.every((item, nth) => typeof item === 'number' && item === example[nth]),
    )
    const items = this.learnColumns(aligned ?? [example, example], `${path}[]`)
    return { kind: isOrdered ? 'list' : 'bag', example, items }
  }

  private learnObject(objects: readonly Record<string, unknown>[], path: string): Pattern {
    const example = objects[0]!
    const names = Object.keys(example).filter((name) => objects.every((one) => Object.hasOwn(one, name)))
    const others = objects.map((one) => listOtherEntries(one, names))
    // An ID as a name has a digit, or has been a value before. Other fields that come and go are no noise.
    const isId = (name: string) => /\d|.{16}/.test(name) || [...this.ids.values()].some((all) => all.includes(name))
    const shapes = others.map((entries) => `${entries.map(({ name }) => (isId(name) ? 'an ID' : name))}`)
    if (!this.agree(shapes, `a field of ${path}`)) return this.learn([example, example], path)
    const columns = names.map((name) => [name, objects.map((one) => one[name])] as const)
    const fields = new Map(columns.map(([name, column]) => [name, this.learn(column, `${path}.${name}`)]))
    return { kind: 'object', example, fields, others: this.learnList(others, path) }
  }
}

export const listOtherEntries = (object: Record<string, unknown>, names: readonly string[]) =>
  Object.entries(object).flatMap(([name, value]) => (names.includes(name) ? [] : { name, value }))
