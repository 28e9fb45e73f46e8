/** A hunt of a storage engine is valid only if it has put the engine's data through a power failure. */

import { DURABILITY } from '../../checkers/run/durability.ts'
import { pluralize } from '../../results/report/text.ts'
import { backends } from '../backends/index.ts'
import type { RunResult } from '../executor/executor.ts'
import { toBranchJob } from '../executor/job.ts'
import { planRun } from '../run/plan.ts'
import { builtIn, faultNames } from '../run/schedule/built-in.ts'
import { drawRun, hasUserSchedule } from '../search/hunt/draw.ts'
import type { Coverage } from '../search/loop/coverage.ts'
import type { OpenedHunt } from './open-hunt.ts'

const ADVICE =
  'keep the data in $SCHISM_DATA, or pass --without-faults lose-unsynced,syscall,disk-error if it need not survive'

const advise = ({ activity }: RunResult): string =>
  activity?.outsideFiles ? `the program wrote to ${activity.outsideFiles.join(', ')}; ${ADVICE}` : ADVICE

/** An experiment: a run ends with the removal of the data folder. The final reads must notice that. */
const executeWipe = ({ hunt, catalog, executor, signal }: OpenedHunt): Promise<RunResult> => {
  const { expectLatency, expectMessagesPerOp, expectAvailability, ...plain } = hunt
  const { quietTimeS: _, ...drawn } = drawRun({ ...plain, rate: 40 }, 1, catalog)
  const episodes = [{ at: 0.8, for: 0.2, ...builtIn.wipeAll() }]
  const spec = planRun({ ...drawn, timeLimitS: 1, schedule: { start: 'idle', episodes } }, catalog)
  return executor.run(toBranchJob(spec, true), signal)
}

/** Returns why a hunt without a violation does not show durability. Undefined if it does, or need not. */
export const doubtDurability = async (coverage: Coverage, opened: OpenedHunt): Promise<string | undefined> => {
  const { hunt, catalog } = opened
  const rule = coverage.rules.find(({ name }) => name === DURABILITY)
  const isAsked = hunt.faults?.some((name) => catalog.faults.get(name)?.effects?.powerFailure) ?? !hasUserSchedule(hunt)
  if (rule === undefined || !isAsked || hunt.withoutFaults?.includes(faultNames.powerFailure)) return undefined
  const untested = `the rule "${rule.says}" was not tested`
  if (!backends[hunt.backend].recordsEvents) return `${untested}, because that needs virtual time`
  if (!rule.tested) return `${untested}, because no run had ${rule.situation}; ${advise(await executeWipe(opened))}`
  const stuck = coverage.unknown.get('not-recovered') ?? coverage.unknown.get('no-final-reads')
  if (stuck)
    return `the store did not serve again after the faults of ${pluralize(stuck.count, 'run')}, such as ${stuck.example}`
  const wiped = await executeWipe(opened)
  const { verdict, activity } = wiped
  if (verdict.valid !== true && activity?.faults[faultNames.wipe] && verdict.outcome !== 'interrupted') return undefined
  if (verdict.outcome !== 'valid')
    return `schism could not find out where the data lies: ${verdict.reasons[0]?.message}`
  coverage.rules = coverage.rules.map((one) => (one === rule ? { ...one, status: 'not-tested', tested: 0 } : one))
  return `${untested}: the data even survives the removal of $SCHISM_DATA; ${advise(wiped)}`
}
