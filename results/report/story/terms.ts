/** The values of a proof, and where other texts mention them. */
import type { Operation } from '../../../checkers/core/history/history.ts'
import type { FoundAnomaly } from '../../contracts/run.ts'
import { dropCutWord, printableLine } from '../text.ts'

const WORD = /\w+(?:[-.]\w+)*/g
/** A longer result is a read of everything, whose other elements do not matter. */
const MAX_RESULT_VALUES = 6
const MAX_TERMS = 24
const AMBIGUOUS_WEIGHT = 0.3

/** Returns the words and numbers in a value. */
export const listValues = (value: unknown): readonly string[] => {
  if (typeof value === 'object' && value !== null) return Object.values(value).flatMap(listValues)
  return ['string', 'number'].includes(typeof value) ? (String(value).match(WORD) ?? []) : []
}

/**
 * Returns the words and numbers that identify the wrong element and the operations of its proof, each with a weight up
 * to 1.
 */
export const listTerms = (
  operations: readonly Operation[],
  { elements = [] }: FoundAnomaly,
): ReadonlyMap<string, number> => {
  const inputs = listValues([elements[0], operations.map(({ invoke }) => [invoke.key, invoke.value])])
  const results = operations
    // The anomaly names the element that matters in a list.
    .filter(({ completion }) => elements.length === 0 || !Array.isArray(completion?.value))
    .map(({ completion }) => listValues(completion?.value))
    .filter(({ length }) => length <= MAX_RESULT_VALUES)
  const names = listValues([elements[0], operations.map(({ invoke }) => invoke.key)])
  // A number has many meanings, unless it is long and a client has chosen it. So has a plain word such as `append`.
  const weigh = (term: string): number => {
    const isDistinct = /^[\d.]+$/.test(term)
      ? term.length > 2 && inputs.includes(term)
      : /\d/.test(term) || names.includes(term)
    return isDistinct ? 1 : AMBIGUOUS_WEIGHT
  }
  // Shorter words are the verbs of transactions, such as `r` and `w`.
  const terms = new Set([...inputs, ...results.flat()].filter((term) => /\d|\w{3}/.test(term)))
  return new Map([...terms].slice(0, MAX_TERMS).map((term) => [term, weigh(term)]))
}

/** Splits a text so that each second part is one of the terms. */
export const splitAtTerms = (text: string, terms: readonly string[]): readonly string[] => {
  const parts: string[] = []
  let end = 0
  for (const { 0: word, index } of text.matchAll(WORD)) {
    if (!terms.includes(word)) continue
    parts.push(text.slice(end, index), word)
    end = index + word.length
  }
  return [...parts, text.slice(end)]
}

export const findTerms = (text: string, terms: readonly string[]): readonly string[] =>
  terms.some((term) => text.includes(term))
    ? [...new Set(splitAtTerms(text, terms).filter((_, at) => at % 2 === 1))]
    : []

/** The lists that make up most of a generated statement of SQL, each with what stands for it. */
const SQL_LISTS: readonly (readonly [RegExp, string])[] = [
  [/^(select) .{40,}? (from )/is, '$1 … $2'],
  [/ (returning) [^[]{20,}(?=\[|$)/i, ' $1 … '],
  [/\(([$?]\d*, ?){3,}[$?]\d*\)/g, '(…)'],
  [/^(insert [^(]{1,80})\([^)]{40,}\)/i, '$1(…)'],
]

/** Leaves out what says least about a long statement of SQL: its columns and its quotes. Other texts stay whole. */
export const compactStatement = (text: string): string =>
  /^(select|insert|update|delete) /i.test(text)
    ? SQL_LISTS.reduce((rest, [list, mark]) => rest.replace(list, mark), text.replaceAll(/["`](\w+)["`]/g, '$1'))
    : text

/** Characters that a shortened text keeps on each side of a term. */
const CONTEXT = 24

/** Leaves out the words that the bounds would cut. */
const sliceWords = (text: string, from: number, to: number): string => {
  const part = dropCutWord(text.slice(from, to), text.slice(to, to + 2))
  return /\w/.test(text[from - 1] ?? '') ? part.replace(/^\w{1,24}\b */, '') : part
}

/** Shortens a text to about `max` characters. It keeps the start, and the surroundings of the first terms. */
export const shortenAroundTerms = (whole: string, terms: readonly string[], max: number): string => {
  const text = whole.length <= max ? whole : compactStatement(whole)
  if (text.length <= max) return printableLine(text, max)
  const head = Math.floor(max / 2)
  const pieces = [{ from: 0, to: head }]
  let room = max - head
  for (const { 0: word, index } of text.matchAll(WORD)) {
    const last = pieces.at(-1)!
    const [from, to] = [Math.max(last.to, index - CONTEXT), index + word.length + CONTEXT]
    if (!terms.includes(word) || index + word.length <= last.to || to - from > room) continue
    room -= to - from
    if (from === last.to) last.to = to
    else pieces.push({ from, to })
  }
  pieces.at(-1)!.to += room
  const kept = pieces.map(({ from, to }) => sliceWords(text, from, to)).join(' … ')
  return printableLine(pieces.at(-1)!.to < text.length ? `${kept}…` : kept, 2 * max)
}
