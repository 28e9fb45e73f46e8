/** Lets one search recognize the cases that another search of the same build has covered. */
import type { RunRecord } from '../../../results/contracts/run.ts'
import type { CaseIdentity } from './agenda.ts'
import type { CallSet } from './call-sets.ts'
import type { FaultCase } from './script.ts'

export interface SurvivedCases {
  /** As in the result of a run. */
  readonly build: string
  readonly cases: readonly CaseIdentity[]
}

/** Only a single fault on a call of a young system has an identity. */
export const identifyCase = (
  { workload, nodes, options }: RunRecord,
  set: CallSet | undefined,
  { goal: { unit, place, way }, script: { calls, after, episodes, idle, isCold } }: FaultCase,
): CaseIdentity | undefined => {
  if (set === undefined || idle !== undefined || episodes.length !== 1) return undefined
  const key = JSON.stringify([workload, nodes, options, isCold, set.call.f, episodes[0]!.fault, unit, place, way])
  return { key, calls: [...calls, ...after].map(({ f }) => f) }
}

/** A case with more calls covers it too. One that lacks a call does not, because that call may show the harm. */
export const hasSurvived = (
  all: readonly SurvivedCases[],
  build: string | undefined,
  wanted: CaseIdentity,
): boolean => {
  const isCovering = ({ key, calls }: CaseIdentity): boolean => {
    if (key !== wanted.key) return false
    const matched = calls.reduce((count, f) => count + Number(f === wanted.calls[count]), 0)
    return matched === wanted.calls.length
  }
  return all.some((one) => one.build === build && one.cases.some(isCovering))
}
