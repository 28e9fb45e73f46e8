/**
 * Ranks the steps of a story. A step matters if it is an effect of a fault, mentions one of the proof's values, or lies
 * on a chain of causes with such a step or with one of the calls. Rare steps near the proof's moments come next.
 */
import { tally } from '../../tally.ts'
import type { Span } from '../log-excerpt.ts'
import { isClient } from '../message-lines.ts'
import { isHitByFault, isSessionSetUp, isUnreadable, type Step, toStepPattern } from './steps.ts'
import { findTerms } from './terms.ts'

export interface FocusCall {
  /** When it has begun and ended, in ns. */
  readonly span: Span
  /** The words and numbers of its name and its input. */
  readonly words: readonly string[]
  readonly weight: number
}

export interface Focus {
  /** The values of the proof, with their weights. */
  readonly terms: ReadonlyMap<string, number>
  readonly calls: readonly FocusCall[]
  /** When these calls, the faults and the leader changes have begun or ended, in ns. */
  readonly moments: readonly number[]
  /** The node that has crashed or hangs, if the anomaly is of that kind. */
  readonly node?: string | undefined
  /** The nodes of the calls and of the faults. */
  readonly involved: ReadonlySet<string>
  /** Whether a fault has cut the power, or has acted at a system call. */
  readonly isAboutDisks: boolean
  /** Whether a passing run has shown what differs. */
  readonly isCompared: boolean
  readonly isRoutine: (step: Step) => boolean
  /** How much each step has to do with the faults. */
  readonly effects: ReadonlyMap<Step, number>
}

/** The share of its relevance that a step passes on to its effects, to its cause, and to its request or answer. */
const PASSED_ON = { effect: 0.97, cause: 0.85, partner: 0.99 }
/** What a step can get without a link to the proof. */
const BONUS = { hitByFault: 0.3, rarePrint: 0.7, rareOther: 0.35, atNode: 0.6, damage: 0.5, involved: 0.25 }
/** Log lines with these words tell of data that a node gives up, or of a failure. */
const DAMAGE = /flush|discard|truncat|roll(ed|ing)? ?back|\bdrop|corrupt|error|exception|\bfail(s|ed|ure)?\b/i
/** The frames of a stack trace, and lines that only separate others. */
const FILLER = /^\s*(at |File "|Traceback )|^\s{4}|^[-=*\s]*$/
/** Further log lines would be guesses. */
const PRINTS_MAX = 7
const MIN_RELEVANCE = 0.3
/** A step must have this share of the relevance of the third one. A story has no use for rows that only fill it. */
const MIN_SHARE = 0.5
/** A step with such a link counts fully, however often its shape recurs. */
const CLOSE_LINK = 0.7
/**
 * The share of its relevance that a detail keeps: a script, a poll, the set-up of a session, or a disk call in a story
 * without disks.
 */
const DETAIL_SHARE = 0.4
/** The same for a step that the faults have not changed, if that is known. */
const UNCHANGED_SHARE = 0.55
/** A shape that recurs this often within a few seconds is a poll or a heartbeat. */
const ROUTINE_COUNT = 5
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
  for (const step of steps.filter(({ isPrinted, text }) => isPrinted && !FILLER.test(text))) {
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

/** Finds the request with which each call begins. The words of its input tell concurrent calls apart. */
const findCallStarts = (steps: readonly Step[], { calls }: Focus): ReadonlyMap<Step, number> => {
  const requests = steps.filter(({ from, to }) => to !== undefined && isClient(from))
  const starts = new Map<Step, number>()
  for (const { span, words, weight } of calls.toSorted((a, b) => b.words.length - a.words.length)) {
    const [best] = requests
      .filter((step) => !starts.has(step))
      .filter(({ sentAt }) => span[0] - ROUNDING_NS <= sentAt && sentAt <= span[1])
      .map((step) => ({ step, matches: findTerms(step.text, words).length }))
      .toSorted((a, b) => b.matches - a.matches || a.step.sentAt - b.step.sentAt)
    if (best !== undefined) starts.set(best.step, weight)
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
 * Returns a function that tells polls and heartbeats: they recur often, or have begun before any client has called.
 * @param fromNs when the story begins
 */
export const findRoutine = (steps: readonly Step[], fromNs: number): ((step: Step) => boolean) => {
  const shapes = tally(steps.map(toStepPattern))
  const idleUntil = Math.min(fromNs, steps.find(({ from }) => isClient(from))?.sentAt ?? Infinity)
  const idle = new Set(steps.filter(({ at }) => at < idleUntil).map(toStepPattern))
  return (step) => idle.has(toStepPattern(step)) || (shapes.get(toStepPattern(step)) ?? 0) >= ROUTINE_COUNT
}

/**
 * Returns the steps that are worth a row, the most relevant first. O(steps × moments).
 * @param all these steps and those around them, which show what is usual
 */
export const rankSteps = (steps: readonly Step[], focus: Focus, all: readonly Step[]): readonly Step[] => {
  const patterns = new Map(all.map((step) => [step, toStepPattern(step)]))
  const shapes = tally([...patterns.values()])
  const rarityOf = (step: Step): number => shapes.get(patterns.get(step)!)! ** -0.3
  const links = measureLinks(steps, focus, rarityOf)
  const repeats = new Map<string, number>()
  const placesInBursts = findPlacesInBursts(steps)
  const echoes = findEchoes(steps)
  const findBonus = (step: Step): number => {
    const { at, from, to, text, isPrinted } = step
    const distanceS = Math.min(...focus.moments.map((moment) => Math.abs(moment - at))) / 1e9
    const nearness = 0.5 + 0.5 * Math.exp(-distanceS)
    const surprise = isPrinted ? BONUS.rarePrint * BURST.share ** placesInBursts.get(step)! : BONUS.rareOther
    return (
      rarityOf(step) *
        (nearness * surprise +
          (isHitByFault(step) ? BONUS.hitByFault : 0) +
          (isPrinted && DAMAGE.test(text) ? BONUS.damage : 0) +
          (isPrinted && focus.involved.has(from) ? BONUS.involved : 0)) +
      (focus.node && [from, to].includes(focus.node) ? BONUS.atNode * (2 * nearness - 1) : 0)
    )
  }
  const rate = (step: Step): number => {
    const own = links.get(step)! + (focus.effects.get(step) ?? 0)
    // A fault may hit thousands of heartbeats, which differ only in their numbers.
    const isClose = own >= CLOSE_LINK
    if ((!isClose && echoes.has(step)) || (step.isPrinted && FILLER.test(step.text))) return 0
    // One lost message of a type shows what its link has lost.
    const pattern = step.isLost ? `lost ${step.from} ${step.type}` : patterns.get(step)!
    const nth = (repeats.get(pattern) ?? 0) + 1
    repeats.set(pattern, nth)
    const share = step.isLost ? REPEAT_SHARE ** (nth - 1) : isClose ? 1 : REPEAT_SHARE ** Math.max(0, nth - 2)
    const request = step.fate.endsWith(' back') ? (step.partner ?? step) : step
    const isPoll = !step.isPrinted && !focus.effects.has(request) && focus.isRoutine(request)
    const isDetail =
      isUnreadable(request) ||
      isSessionSetUp(request) ||
      isPoll ||
      step.from === step.to ||
      (step.type === 'disk' && !focus.isAboutDisks)
    const isUnchanged = focus.isCompared && !step.isPrinted && !focus.effects.has(step)
    return share * (isDetail ? DETAIL_SHARE : isUnchanged ? UNCHANGED_SHARE : 1) * (own + findBonus(step))
  }
  const rated = steps.map((step) => ({ step, relevance: rate(step) })).sort((a, b) => b.relevance - a.relevance)
  const least = Math.max(MIN_RELEVANCE, MIN_SHARE * (rated[2]?.relevance ?? 0))
  const ranked = rated.flatMap(({ step, relevance }) => (relevance >= least ? step : []))
  const surplus = new Set(ranked.filter(({ isPrinted }) => isPrinted).slice(PRINTS_MAX))
  return ranked.filter((step) => !surplus.has(step))
}
