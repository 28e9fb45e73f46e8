/** Creates the records of cases, and the exit code of a CI run. */

import { relative } from 'node:path'
import type { CaseRecord, ViolationShare } from '../../results/ci/record.ts'
import { defined } from '../../results/defined.ts'
import type { VerdictRecord } from '../../results/run.ts'
import { type ExitCode, exitCodes, worstExit } from '../errors.ts'
import { isFixed } from '../hunt/replay.ts'
import { applyExpectation } from '../judge/verdict-exit.ts'
import type { Case } from './case.ts'
import type { CaseAnswer } from './worker.ts'

/** The result of a finished case. */
export interface EndedCase {
  readonly answer: CaseAnswer
  readonly tookMs: number
  /** Reasons of its retries. */
  readonly retried: readonly string[]
  readonly again?: ViolationShare
}

/** @param folder the folder of the CI record; run paths are relative to it */
export const recordCase = (one: Case, ended: EndedCase, folder: string): CaseRecord => {
  const { answer, tookMs, retried, again } = ended
  const around = {
    ...describeRun(one),
    tookMs: Math.round(tookMs),
    retried: [...retried],
    ...defined({ again }),
  }
  if (answer.kind !== 'played') {
    const { message: detail } = answer
    return { ...around, ...failed[answer.kind], says: detail.split('\n')[0]!, detail }
  }
  const { run, verdict, says, proofFaults, detail } = answer
  const { code, message } = decideExitCode(one, verdict)
  const result = decideResult(verdict, one.request.expect, code)
  return {
    ...around,
    result,
    outcome: verdict.valid === false ? 'violation' : verdict.outcome,
    code,
    says,
    ...defined({ proofFaults, expected: message }),
    ...(result === 'passed' ? {} : { detail }),
    seed: run.seed,
    command: run.command,
    run: relative(folder, answer.folder),
    environment: { version: run.systemVersion, ...run.environment },
  }
}

/** The record of a case that never started, or that was stopped without a result. */
export const recordCaseNotRun = (one: Case, says: string, code: number): CaseRecord => ({
  ...describeRun(one),
  tookMs: 0,
  retried: [],
  result: 'not-run',
  outcome: 'not-run',
  code,
  says,
})

const describeRun = ({ name, place, workload, faults, command, cluster, request }: Case) => ({
  ...{ name, place, workload, faults, command, cluster },
  system: request.system,
  seed: request.seed,
  environment: {},
})

const failed = {
  usage: { result: 'error', outcome: 'malformed', code: exitCodes.usage },
  environment: { result: 'error', outcome: 'environment', code: exitCodes.environment },
  withdrawn: { result: 'unknown', outcome: 'not-run', code: exitCodes.unknown },
  bug: { result: 'error', outcome: 'bug', code: exitCodes.bug },
} as const

/** A violation counts even if the run was interrupted afterwards. */
const decideExitCode = (
  { finding, request }: Case,
  verdict: VerdictRecord,
): ReturnType<typeof applyExpectation> => {
  if (isFixed(verdict, finding)) return { code: exitCodes.valid, message: 'no longer reproduces' }
  const outcome = verdict.valid === false ? ('violation' as const) : verdict.outcome
  return applyExpectation({ ...verdict, outcome }, request.expect)
}

/** The result of a case, given its verdict, the expected violation and the exit code. */
export const decideResult = (
  { outcome }: VerdictRecord,
  expect: string | undefined,
  code: number,
): CaseRecord['result'] => {
  if (code === exitCodes.valid) return 'passed'
  if (code === exitCodes.violation) return 'violation'
  if (code === exitCodes.interrupted) return 'unknown'
  // If an expected violation was not found, the test itself is broken.
  const isMissing = expect !== undefined && outcome === 'valid'
  return code === exitCodes.unknown && !isMissing ? 'unknown' : 'error'
}

/** The worst of several exit codes from records. */
export const worstExitCode = (...codes: readonly number[]): ExitCode =>
  worstExit(codes.filter(isExitCode))

const known: readonly number[] = Object.values(exitCodes)
const isExitCode = (code: number): code is ExitCode => known.includes(code)
