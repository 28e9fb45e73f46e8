/** Compares a run with the nearest one that has no violation (`harness/search/minimize/passing-run.ts`). */
import type { Span } from '../log-excerpt.ts'
import { isClient, OMITTED_EPISODE } from '../message-lines.ts'
import type { MessageLogChunk } from '../message-pieces.ts'
import type { FaultView } from '../run-events.ts'
import { subtractSteps } from './effects.ts'
import { fitsReadLimit, isRequest, isUnreadable, linkSteps, readSteps, type Step, toStepPattern } from './steps.ts'

export interface Comparison {
  /** The fault that the passing run lacks. Undefined if it makes the calls one after the other instead. */
  readonly fault: FaultView | undefined
  /** The steps that only the failing run has. */
  readonly extra: readonly Step[]
  /** The first request after the fault of a kind that only the passing run has. */
  readonly lacking: Step | undefined
}

/** A passing run may make its calls later, ns. */
const SLACK_NS = 3e10

interface FailingRun {
  readonly steps: readonly Step[]
  readonly faults: readonly FaultView[]
  readonly span: Span
  readonly isRoutine: (step: Step) => boolean
}

/** Undefined if there is no passing run, or if the logs are too long to be read in full. */
export const compareRuns = (
  { steps, faults, span, isRoutine }: FailingRun,
  { messages = [], passing = [] }: Partial<Record<'messages' | 'passing', readonly MessageLogChunk[]>>,
): Comparison | undefined => {
  if (passing.length === 0 || ![messages, passing].every(fitsReadLimit)) return undefined
  const omitted = readSteps(passing, [0, 0]).find(({ type }) => type === OMITTED_EPISODE)
  const fault = omitted && faults.find(({ episode }) => omitted.text === `${OMITTED_EPISODE} ${episode}`)
  if (omitted !== undefined && fault === undefined) return undefined
  const others = readSteps(passing, [span[0], span[1] + SLACK_NS])
  linkSteps(others)
  const isLater = ({ at }: Step): boolean => at >= (fault?.actedNs ?? 0)
  const sent = steps.filter(({ isPrinted }) => !isPrinted)
  const shapes = new Set(sent.filter(({ at }) => at >= (fault?.fromNs ?? 0)).map(toStepPattern))
  const lacking = subtractSteps(others, sent).find(
    (one) =>
      isLater(one) &&
      isRequest(one) &&
      one.from === fault?.link?.from &&
      !isClient(one.from) &&
      !isRoutine(one) &&
      !isUnreadable(one) &&
      !shapes.has(toStepPattern(one)),
  )
  return { fault, extra: subtractSteps(sent, others).filter(isLater), lacking }
}
