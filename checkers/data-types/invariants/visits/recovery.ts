/** Gives a visit that seems wrong more time: the same run is executed again, and goes on reading for ten minutes. */
import type { Verdict } from '../../../core/checker.ts'
import type { History } from '../../../core/history/history.ts'
import { findPhaseStart } from '../../../run/phases.ts'
import { excuseLateRecovery, nameLimit } from '../../../run/settling.ts'
import { listOperations } from '../calls.ts'
import { withoutAging } from './late-reads.ts'
import { listOrders, NOT_SENT, readAnswer, toSerialCalls, type View, type VisitSettings } from './orders.ts'
import { fetchReference, NOT_RUN, type WithReferences } from './references.ts'
import { OWN_RUN, plain, shifted } from './variants.ts'

/**
 * The run passes if its reads become right, and stay so. A run that was not repeated keeps its violation.
 * @param judge judges the run as if it had ended with these reads
 */
export function* judgeLateReads(
  history: History,
  settings: VisitSettings,
  violation: Verdict,
  judge: (reads: View['reads']) => WithReferences<Verdict>,
): WithReferences<Verdict> {
  const blame = (verdict: Verdict, wrongAt?: number): Verdict =>
    settings.settle === undefined ? verdict : nameLimit(verdict, history, settings.settle, wrongAt)
  const own = yield OWN_RUN
  if (own === NOT_RUN) return blame(violation)
  if (typeof own === 'string')
    return { valid: 'unknown', code: 'no-reference', reason: `the same run with a longer wait is missing: ${own}` }
  const { late = [], watchedS = 0 } = own
  const finalAt = findPhaseStart(history, 'final')!
  const firstRead = listOperations(history, [settings.name]).find(({ invoke }) => invoke.time >= finalAt)
  const toTime = (afterS: number): number => (firstRead?.invoke.time ?? finalAt) + afterS * 1e9
  if (late.length < 2) return blame(violation, toTime(watchedS))

  const made = listOperations(history, settings.steps).filter((call) => readAnswer(call).status !== NOT_SENT)
  const calls = toSerialCalls(listOrders(made).next().value ?? [], settings.steps)
  const usual = [yield* fetchReference(plain(calls)), yield* fetchReference(shifted(calls))]
  const { late: reference = [] } = yield* fetchReference({ ...plain(calls), watch: 'reference' })
  const leadS = (finalAt - (findPhaseStart(history, 'main') ?? 0)) / 1e9
  const states = withoutAging(late, { reference, usual, ignore: settings.ignore, leadS })
  const verdicts: Verdict[] = []
  for (const { reads } of states) verdicts.push(yield* judge(reads))
  const [healed, last] = [verdicts.findIndex(({ valid }) => valid === true), verdicts.at(-1)!]
  // The repetition says nothing about the run if it has not met the same problem.
  if (verdicts[0]!.valid !== false) return blame(violation)
  // Without a recovery, only the last state counts.
  const wrong = verdicts.slice(healed).findLastIndex(({ valid }) => valid === false)
  if (wrong >= 0) {
    const nth = healed < 0 ? verdicts.length - 1 : healed + wrong
    return blame(verdicts[nth]!, toTime(nth === verdicts.length - 1 ? watchedS : states[nth]!.afterS))
  }
  if (last.valid !== true) return last
  return { ...last, excuses: [...(last.excuses ?? []), excuseLateRecovery(history, toTime(states[healed]!.afterS))] }
}
