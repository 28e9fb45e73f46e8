/**
 * The outcome of a run, a check or a whole command, and its exit code. Every command ends with a list of conclusions,
 * and only `exitCodeOf` turns them into a number. Reason codes are for programs; messages are for people.
 */

import { suspiciousCodes, unknownCodes } from '../../checkers/core/checker.ts'
import type { Mistake } from '../../checkers/core/mistakes.ts'

/** All outcomes, worst first. A violation ranks worst, so that a later error or interrupt cannot hide it. */
export const outcomes = ['violation', 'interrupted', 'error', 'unknown', 'valid'] as const
export type Outcome = (typeof outcomes)[number]

/** Reasons why there is no verdict. Checkers use the codes in `unknownCodes`. */
const noVerdictCodes = [
  ...unknownCodes,
  /** A checker could not decide, and gave no code. */
  'undecided',
  'out-of-time',
  'out-of-memory',
  /** The operations fit two models, and only one of them finds a violation. */
  'ambiguous-model',
  /** The history has fewer events than when its run was judged. */
  'history-shortened',
  /** The run is still in progress, was killed, or did not start because time ran out. */
  'not-run',
  /** A violation was expected, and no run showed it. */
  'not-reproduced',
  /** The backend cannot run the system or a fault. */
  'unsupported',
  /** The backend gave up because a node crashed or spun, and cannot tell whether it has caused that itself. */
  'abandoned',
  /** Too few runs of a search have a verdict. */
  'too-few-verdicts',
  /** A hunt has ended before its least search, or before the level that the user has asked for. */
  'search-incomplete',
  /** A branch of a search has a violation, and no run from the start has confirmed it. */
  'unconfirmed-violation',
] as const

/** Failures of the machine, the container engine or a fault. They say nothing about the tested system. */
const infrastructureCodes = [
  'infrastructure',
  /** An image or a commit does not build. */
  'build-failed',
  /** An image cannot be pulled. */
  'pull-failed',
  /** A client or a test file has a mistake. */
  'broken-client',
  /** The cluster never became ready. */
  'not-ready',
  /** A fault could not be injected, or had no effect. */
  'fault-failed',
  'fault-not-healed',
  'disk-full',
  /** The run did not end in time. */
  'run-timeout',
  /** The process of the run died. */
  'run-lost',
] as const

const usageCodes = ['usage', 'malformed-input'] as const

export const reasonCodes = [...noVerdictCodes, ...infrastructureCodes, ...usageCodes, 'bug', 'interrupted'] as const
export type ReasonCode = (typeof reasonCodes)[number]
export type InfrastructureCode = (typeof infrastructureCodes)[number]

/** Begins the name of the checker of each invariant in a user's test. */
export const INVARIANT_PREFIX = 'invariant '

/** Explains an error, an interruption or a missing verdict. */
export interface Reason {
  readonly code: ReasonCode
  /** A one-line, human-readable explanation. */
  readonly message: string
  /** The mistake in the user's test that explains it, if schism knows one. */
  readonly mistake?: Mistake
  /** The checker that has no verdict. */
  readonly checker?: string
  /** The last log lines of the failed nodes, each prefixed with its node's name. */
  readonly log?: readonly string[]
}

export interface Conclusion {
  readonly outcome: Outcome
  readonly reasons: readonly Reason[]
}

export const VALID: Conclusion = { outcome: 'valid', reasons: [] }
export const VIOLATION: Conclusion = { outcome: 'violation', reasons: [] }
export const INTERRUPTION: Reason = { code: 'interrupted', message: 'interrupted' }

const isOneOf = (codes: readonly ReasonCode[], { code }: Reason): boolean => codes.includes(code)

/** Whether the same run might succeed on a second attempt. Only such runs are retried. */
export const isInfrastructureFailure = (reason: Reason): boolean => isOneOf(infrastructureCodes, reason)

/** An abandoned run may have met a rare bug of the system, so valid runs do not make up for it. */
export const isAbandonment = ({ code }: Reason): boolean => code === 'abandoned'

/** Whether a run without a verdict shows that something is wrong, so that valid runs do not make up for it. */
export const isSuspicious = (reason: Reason): boolean => isAbandonment(reason) || isOneOf(suspiciousCodes, reason)

/** Whether the backend has ended the run. Such a reason names another backend, and all other reasons follow from it. */
export const isLimitOfBackend = (reason: Reason): boolean => reason.code === 'unsupported' || isAbandonment(reason)

export const outcomeOfReason = (reason: Reason): Outcome => {
  if (reason.code === 'interrupted') return 'interrupted'
  return isOneOf(noVerdictCodes, reason) ? 'unknown' : 'error'
}

const rank = (outcome: Outcome): number => outcomes.indexOf(outcome)

/**
 * Derives the outcome from the worst reason, and sorts the reasons worst first. Without reasons, the outcome is valid.
 * @example conclude([{ code: 'out-of-time', message: '…' }]).outcome // 'unknown'
 */
export const deriveConclusion = (reasons: readonly Reason[], hasViolation = false): Conclusion => {
  const sorted = reasons.toSorted((a, b) => rank(outcomeOfReason(a)) - rank(outcomeOfReason(b)))
  if (hasViolation) return { outcome: 'violation', reasons: sorted }
  return { outcome: sorted[0] ? outcomeOfReason(sorted[0]) : 'valid', reasons: sorted }
}

/** Builds a conclusion from a single reason. */
export const conclusionFromReason = (code: ReasonCode, message: string): Conclusion =>
  deriveConclusion([{ code, message }])

/** The reasons that are errors, as opposed to limits of a checker. */
export const listErrorReasons = ({ reasons }: Pick<Conclusion, 'reasons'>): readonly Reason[] =>
  reasons.filter((reason) => outcomeOfReason(reason) === 'error')

export const hasReason = ({ reasons }: Pick<Conclusion, 'reasons'>, code: ReasonCode): boolean =>
  reasons.some((reason) => reason.code === code)

export const exitCodes = {
  valid: 0,
  violation: 1,
  unknown: 2,
  infrastructure: 253,
  usage: 254,
  bug: 255,
  interrupted: 130,
} as const
export type ExitCode = (typeof exitCodes)[keyof typeof exitCodes]

/**
 * The exit code of the worst conclusion. An empty list is unknown, because nothing was judged.
 * @example exitCodeOf([VALID, conclusionFromReason('not-ready', 'n1 never answered')]) // 253
 */
export const exitCodeOf = (conclusions: readonly Conclusion[]): ExitCode => {
  const worst = outcomes.find((outcome) => conclusions.some((one) => one.outcome === outcome))
  if (worst !== 'error') return exitCodes[worst ?? 'unknown']
  const reasons = conclusions.flatMap((one) => (one.outcome === 'error' ? one.reasons : []))
  if (reasons.some(({ code }) => code === 'bug')) return exitCodes.bug
  const isUsage = reasons.some((reason) => isOneOf(usageCodes, reason))
  return isUsage ? exitCodes.usage : exitCodes.infrastructure
}
