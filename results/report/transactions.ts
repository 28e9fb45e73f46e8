/**
 * Formats a transaction as its micro-operations: `append x 1 · r y [1]`. If a transaction is too long, the text keeps
 * the micro-operations and list elements that the proof depends on, and puts `…` in place of the others.
 */
import type { Anomaly } from '../../checkers/core/checker.ts'
import type { Operation } from '../../checkers/core/history/history.ts'
import { formatPoll } from './polls.ts'
import { formatValue, printableLine } from './text.ts'

type MicroOperation = readonly [f: string, key: unknown, argument?: unknown]

/** The parts of one transaction that a proof depends on. */
export interface ProofRelevantParts {
  /** The words and numbers in the checker's explanation. */
  readonly words: ReadonlySet<string>
  /** The micro-operations of the proof's other transactions. */
  readonly others: readonly MicroOperation[]
}

const NO_FOCUS: ProofRelevantParts = { words: new Set(), others: [] }
const SEPARATOR = ' · '
/** A text has room for fewer micro-operations than this, so the search for those that fit stops here. */
const CANDIDATES_MAX = 30
const OTHERS_MAX = 1000

/** Uses the reasons of the operation's own edges if it has any, because the summary covers all operations. */
export const findProofRelevantParts = (
  operation: Operation,
  all: readonly Operation[],
  { summary, edges = [] }: Anomaly,
): ProofRelevantParts => {
  const { index } = operation.invoke
  const own = edges.filter(({ from, to }) => from === index || to === index)
  const explanation = own.length > 0 ? own.map(({ why }) => why).join(' ') : summary
  return {
    words: new Set(splitWords(explanation.replaceAll(/\b(process|operation) \d+/g, ''))),
    others: all
      .filter((other) => other !== operation)
      .flatMap(({ invoke, completion }) => readTransaction(completion?.value ?? invoke.value) ?? [])
      .slice(0, OTHERS_MAX),
  }
}

/** Returns at most `width` characters, or undefined if the value is not a transaction. */
export const formatTransaction = (value: unknown, width: number, focus = NO_FOCUS): string | undefined => {
  const steps = readTransaction(value)
  if (steps === undefined) return undefined
  const listWidth = Math.max(12, Math.floor(width / steps.length))
  const texts = steps.map((step) => formatStep(step, listWidth, focus))
  const whole = texts.join(SEPARATOR)
  if (whole.length <= width) return whole
  const ranked = steps
    .map((step, at) => ({ at, score: relevance(step, focus) }))
    .toSorted((a, b) => b.score - a.score)
    .slice(0, CANDIDATES_MAX)
  const kept: number[] = []
  for (const { at } of ranked) {
    if (kept.length > 0 && joinKept(texts, [...kept, at], SEPARATOR).length > width) break
    kept.push(at)
  }
  return printableLine(joinKept(texts, kept, SEPARATOR), width)
}

const readTransaction = (value: unknown): readonly MicroOperation[] | undefined =>
  Array.isArray(value) && value.length > 0 && value.every(isMicroOperation) ? value : undefined

/**
 * Accepts `[f, key, value]`, Elle's `["delete", key]` and `["rp", predicate, rows]`, and Kafka's `["poll", messages]`.
 */
const isMicroOperation = (step: unknown): step is MicroOperation =>
  Array.isArray(step) &&
  (formatPoll([step]) !== undefined ||
    (step.length === (step[0] === 'delete' ? 2 : 3) &&
      typeof step[0] === 'string' &&
      (step[0] === 'rp' || typeof step[1] === 'string' || typeof step[1] === 'number')))

const splitWords = (text: string): readonly string[] => text.match(/[\p{L}\d_]+(\.\d+)?/gu) ?? []

const isMentioned = (value: unknown, { words }: ProofRelevantParts): boolean => {
  if (typeof value !== 'string' && typeof value !== 'number') return false
  const parts = splitWords(String(value))
  return parts.length > 0 && parts.every((part) => words.has(part))
}

/**
 * A micro-operation matters most if the explanation names its key, and next if it conflicts with another transaction.
 */
const relevance = ([f, key, argument]: MicroOperation, focus: ProofRelevantParts): number => {
  const conflicts = focus.others.some((other) => other[1] === key && (f !== 'r' || other[0] !== 'r'))
  const hasNamedValue = [argument].flat().some((element) => isMentioned(element, focus))
  return (isMentioned(key, focus) ? 4 : 0) + (conflicts ? 2 : 0) + (hasNamedValue ? 1 : 0)
}

const formatStep = (step: MicroOperation, width: number, focus: ProofRelevantParts): string => {
  const poll = formatPoll([step])
  if (poll !== undefined) return printableLine(poll)
  const [f, key, argument] = step
  const name = typeof key === 'object' ? formatValue(key, 24) : printableLine(String(key), 24)
  const target = `${printableLine(f, 12)} ${name}`
  if (f === 'w' && argument === null) return `${target} nil`
  return argument == null ? target : `${target} ${formatArgument(argument, width, focus)}`
}

/**
 * A long list keeps its last element, which identifies the version that was read, and two that the explanation names.
 */
const formatArgument = (argument: unknown, width: number, focus: ProofRelevantParts): string => {
  if (!Array.isArray(argument) || argument.some((item) => typeof item === 'object')) return formatValue(argument, width)
  const texts = argument.map((item) => formatValue(item, 20))
  const whole = `[${texts.join(', ')}]`
  if (whole.length <= width) return whole
  const named = [...argument.keys()].filter((at) => isMentioned(argument[at], focus)).slice(-2)
  return `[${joinKept(texts, [...named, argument.length - 1], ', ')}]`
}

/** Joins the texts at the kept positions in their original order, with one `…` for each gap. */
const joinKept = (texts: readonly string[], kept: readonly number[], separator: string): string => {
  const sorted = [...new Set(kept)].sort((a, b) => a - b)
  const parts = sorted.flatMap((at, n) => (at > (sorted[n - 1] ?? -1) + 1 ? ['…', texts[at]] : [texts[at]]))
  return [...parts, ...(sorted.at(-1)! < texts.length - 1 ? ['…'] : [])].join(separator)
}
