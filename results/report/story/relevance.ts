/**
 * Chooses the steps that concern a proof. A step is relevant if it mentions one of the proof's values, starts one of
 * its calls, or lies on a chain of causes with such a step. Rare steps near the proof's moments fill the room that is
 * left. This knows no system, and no word such as "leader".
 */
import { tally } from '../../tally.ts'
import type { Span } from '../log-excerpt.ts'
import { isClient } from '../message-lines.ts'
import { isHitByFault, type Step, toStepPattern } from './steps.ts'
import { findTerms } from './terms.ts'

export interface FocusCall {
  /** When it has begun and ended, in ns. */
  readonly span: Span
  /** The words and numbers of its name and its input. */
  readonly words: readonly string[]
  readonly weight: number
  readonly isWrong: boolean
}

export interface Focus {
  /** The values of the proof, with their weights. */
  readonly terms: ReadonlyMap<string, number>
  readonly calls: readonly FocusCall[]
  /** When these calls, the faults and the leader changes have begun or ended, in ns. */
  readonly moments: readonly number[]
  /** The node that has crashed or hangs, if the anomaly is of that kind. */
  readonly node?: string | undefined
}

/** The share of its relevance that a step passes on to its effects, to its cause, and to its request or answer. */
const PASSED_ON = { effect: 0.97, cause: 0.85, partner: 0.99 }
/** What a step can get without a link to the proof. */
const BONUS = { hitByFault: 0.3, rarePrint: 0.7, rareOther: 0.35, atNode: 0.6 }
const MIN_RELEVANCE = 0.2
/** A step with such a link counts fully, however often its shape recurs. */
const CLOSE_LINK = 0.7
/** The share of a story that is kept for rare steps. */
const RARE_SHARE = 0.3
/** The logs round their times, so a request may seem to precede its call by this much, ns. */
const ROUNDING_NS = 1e5
/**
 * The first two steps of one shape show a repetition. Each further one keeps this share of the relevance of the one
 * before.
 */
const REPEAT_SHARE = 0.4

/**
 * A node prints many lines about one event, and the first ones name it. Each keeps this share of the relevance of the
 * one before.
 */
const BURST = { gapNs: 3e8, share: 0.88 }

/** Numbers each printed line within its burst, from 0. */
const findPlacesInBursts = (steps: readonly Step[]): ReadonlyMap<Step, number> => {
  const places = new Map<Step, number>()
  const lastOfNode = new Map<string, Step>()
  for (const step of steps.filter(({ isPrinted }) => isPrinted)) {
    const last = lastOfNode.get(step.from)
    places.set(step, last && step.at - last.at < BURST.gapNs ? places.get(last)! + 1 : 0)
    lastOfNode.set(step.from, step)
  }
  return places
}

/** Finds the printed lines that another node has just printed too, apart from their numbers. They tell nothing new. */
const findEchoes = (steps: readonly Step[]): ReadonlySet<Step> => {
  const last = new Map<string, Step>()
  const isEcho = (step: Step): boolean => {
    const shape = toStepPattern({ ...step, from: '' })
    const before = last.get(shape)
    last.set(shape, step)
    return before !== undefined && before.from !== step.from && step.at - before.at < BURST.gapNs
  }
  return new Set(steps.filter((step) => step.isPrinted && isEcho(step)))
}

/**
 * Finds the request with which each call begins, and the wrong answer. The words of its input tell concurrent calls
 * apart.
 */
const findCallStarts = (steps: readonly Step[], { calls }: Focus): ReadonlyMap<Step, number> => {
  const requests = steps.filter(({ from, to }) => to !== undefined && isClient(from))
  const starts = new Map<Step, number>()
  for (const { span, words, weight, isWrong } of calls.toSorted((a, b) => b.words.length - a.words.length)) {
    const [best] = requests
      .filter((step) => !starts.has(step))
      .filter(({ sentAt }) => span[0] - ROUNDING_NS <= sentAt && sentAt <= span[1])
      .map((step) => ({ step, matches: findTerms(step.text, words).length }))
      .toSorted((a, b) => b.matches - a.matches || a.step.sentAt - b.step.sentAt)
    if (best !== undefined) starts.set(best.step, weight)
    const answer = steps.find(({ at, to }) => isClient(to ?? '') && Math.abs(at - span[1]) < ROUNDING_NS)
    if (answer !== undefined && isWrong) starts.set(answer, 1)
  }
  return starts
}

/** Returns how closely each step is linked to the proof, from 0 to 1. */
const measureLinks = (
  steps: readonly Step[],
  focus: Focus,
  rarityOf: (step: Step) => number,
): ReadonlyMap<Step, number> => {
  const terms = [...focus.terms.keys()]
  const mentions = steps.map(({ text }) => findTerms(text, terms))
  const counts = tally(mentions.flat())
  // A term counts the more, the fewer steps mention it.
  const weigh = (term: string, step: Step): number =>
    focus.terms.get(term)! *
    // In a routine step, an ambiguous term is probably a coincidence.
    (focus.terms.get(term) === 1 ? 1 : rarityOf(step)) *
    Math.min(1, 2 - (2 * Math.log(counts.get(term)!)) / Math.log(steps.length + 100))
  const starts = findCallStarts(steps, focus)
  const links = new Map(
    steps.map((step, at) => {
      // Other clients' reads of everything mention the wrong element, too.
      const share = [step.from, step.to ?? ''].some(isClient) ? 0.4 : 1
      return [step, Math.max(starts.get(step) ?? 0, ...mentions[at]!.map((term) => share * weigh(term, step)))]
    }),
  )
  const pass = (from: Step, to: Step | undefined, share: number): void => {
    if (to) links.set(to, Math.max(links.get(to)!, share * links.get(from)!))
  }
  for (const step of steps) for (const cause of step.causes) pass(cause, step, PASSED_ON.effect)
  for (const step of steps.toReversed()) for (const cause of step.causes) pass(step, cause, PASSED_ON.cause)
  for (const step of steps) pass(step, step.partner, PASSED_ON.partner)
  return links
}

/**
 * Rates the steps, in O(steps × moments). Returns a function that chooses at most `limit` of them with their partners,
 * in the order of their times.
 * @param others steps outside the proof's span, which only show what is usual
 */
export const rateSteps = (
  steps: readonly Step[],
  focus: Focus,
  others: readonly Step[],
): ((limit: number) => readonly Step[]) => {
  const patterns = new Map([...steps, ...others].map((step) => [step, toStepPattern(step)]))
  const shapes = tally([...patterns.values()])
  const rarityOf = (step: Step): number => shapes.get(patterns.get(step)!)! ** -0.3
  const links = measureLinks(steps, focus, rarityOf)
  const repeats = new Map<string, number>()
  const placesInBursts = findPlacesInBursts(steps)
  const echoes = findEchoes(steps)
  const rate = (step: Step) => {
    const { at, from, to, isPrinted } = step
    const distanceS = Math.min(...focus.moments.map((moment) => Math.abs(moment - at))) / 1e9
    const nearness = 0.5 + 0.5 * Math.exp(-distanceS)
    const rarity = rarityOf(step)
    const bonus =
      nearness * rarity * (isPrinted ? BONUS.rarePrint * BURST.share ** placesInBursts.get(step)! : BONUS.rareOther) +
      (isHitByFault(step) ? BONUS.hitByFault * rarity : 0) +
      (focus.node && [from, to].includes(focus.node) ? BONUS.atNode * (2 * nearness - 1) : 0)
    // A fault may hit thousands of heartbeats, which differ only in their numbers.
    const isClose = links.get(step)! >= CLOSE_LINK
    if (!isClose && echoes.has(step)) return { relevance: 0, surprise: 0 }
    const nth = isClose ? 0 : (repeats.get(patterns.get(step)!) ?? 0) + 1
    if (!isClose) repeats.set(patterns.get(step)!, nth)
    const share = nth > 2 ? REPEAT_SHARE ** (nth - 2) : 1
    return { relevance: share * (links.get(step)! + bonus), surprise: share * bonus }
  }
  const rated = steps.map((step) => ({ step, ...rate(step) }))
  return (limit) => chooseSteps(rated, limit)
}

interface RatedStep {
  readonly step: Step
  readonly relevance: number
  readonly surprise: number
}

const chooseSteps = (rated: readonly RatedStep[], limit: number): readonly Step[] => {
  const chosen = new Set<Step>()
  const choose = (by: 'relevance' | 'surprise', room: number): void => {
    const ranked = rated.filter((one) => one[by] >= MIN_RELEVANCE).sort((a, b) => b[by] - a[by])
    for (const { step } of ranked)
      if (chosen.size < room) for (const one of [step, step.partner ?? step]) chosen.add(one)
  }
  // A replicated write has many steps. They must leave room for an election or a transfer that never names its value.
  choose('relevance', limit * (1 - RARE_SHARE))
  choose('surprise', limit)
  choose('relevance', limit)
  return rated.flatMap(({ step }) => (chosen.has(step) ? [step] : []))
}
