/** Formats counts, lists and elements for summaries and anomalies. */

import type { Anomaly } from '../core/checker.ts'
import type { History } from '../core/history/history.ts'
import { isComposite, type Primitive, show } from '../core/model.ts'

/** Formats a count with its noun: `3 elements`, `1 element`. */
export const pluralize = (number: number, noun: string): string => `${number} ${noun}${number === 1 ? '' : 's'}`

/** Formats a count with separators: `12,000`. */
export const formatCount = (number: number): string =>
  // The first use of a locale loads its data, which takes 40 ms.
  Number.isSafeInteger(number) ? String(number).replaceAll(/\B(?=(\d{3})+$)/g, ',') : number.toLocaleString('en-US')

/** A time or a duration in ns as seconds: `14.203`. */
export const formatSeconds = (ns: number, digits = 3): string => (ns / 1e9).toFixed(digits)

/** The same with its unit: `1.250 s`. */
export const formatTime = (ns: number): string => `${formatSeconds(ns)} s`

/** Replaces the end of a text of more than `max` characters by `…`. */
export const truncate = (text: string, max: number, kept = max): string =>
  text.length > max ? `${text.slice(0, kept)}…` : text

/** Joins names; a long list is shortened to its first five and last two. */
export const abbreviateList = (names: readonly string[]): string =>
  names.length <= 8 ? names.join(', ') : `${names.slice(0, 5).join(', ')}, … ${names.slice(-2).join(', ')}`

/**
 * Converts the first thousand values for `Anomaly.elements`. Numbers and strings stay as they are, and other values
 * become text.
 */
export const toElements = (values: readonly Primitive[]): readonly (string | number)[] =>
  values
    .slice(0, 1000)
    .map((value) =>
      typeof value === 'number' || (typeof value === 'string' && !isComposite(value)) ? value : show(value),
    )

/**
 * Builds an anomaly whose proof is the operations invoked at these positions.
 * @param elements the affected elements, if the anomaly is about elements
 */
export const makeAnomaly = (
  { columns: { index } }: History,
  type: string,
  summary: string,
  positions: readonly number[],
  elements?: readonly Primitive[],
): Anomaly => ({
  type,
  summary,
  ops: [...new Set(positions)].map((position) => index[position]!).sort((a, b) => a - b),
  ...(elements === undefined ? {} : { elements: toElements(elements) }),
})
