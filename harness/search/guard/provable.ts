/** Says whether a search of its calls can prove that a finding is fixed. */
import { backends } from '../../backends/index.ts'
import type { Fault } from '../../plugin/fault.ts'
import { readRequestPlan } from '../../run/schedule/built-in.ts'
import { choosePolicy } from '../policy/choose.ts'
import type { PlannedFinding } from './plan.ts'
import { dependsOnTimeOfDay } from './relatives.ts'
import { isRigid } from './variants.ts'

const MAX_CALLS = 10

export const whyNoSearch = ({ run, target }: PlannedFinding): string | undefined => {
  const { calls } = run.schedule
  if (!backends[run.backend].recordsEvents) return `no search can end in ${backends[run.backend].label}`
  const { whyNoSweep } = choosePolicy(run, target.catalog)
  if (whyNoSweep) return whyNoSweep
  if (calls === undefined || calls.length > MAX_CALLS) return `it is not minimized to ${MAX_CALLS} calls`
  return isRigid(run, target.catalog) ? 'its calls cannot be varied' : undefined
}

/** Says why no search of single faults could show that this finding is fixed. Undefined if one can. */
export const whyNoProof = (finding: PlannedFinding): string | undefined => {
  const { run, episodes, target } = finding
  const isSearched = (fault: Fault | undefined) => fault?.listPoints ?? fault?.effects?.slows
  const other = episodes.find(({ fault }) => !isSearched(target.catalog.faults.get(fault)))
  const reasons = [
    whyNoSearch(finding),
    other && `the fault ${other.fault} can act at any instant`,
    (episodes.length > 1 || readRequestPlan(episodes[0]?.plan).times !== undefined) && 'it needs several faults',
    dependsOnTimeOfDay(run) && 'it depends on the time of day',
  ]
  return reasons.find((reason) => typeof reason === 'string')
}
