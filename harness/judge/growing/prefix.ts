/** Checks the beginning of a growing history, on the worker thread. Writes nothing into the folder of a run. */
import type { History } from '../../../checkers/core/history/history.ts'
import { findObservations } from '../../../checkers/shared/fault-events.ts'
import { pluralize } from '../../../checkers/shared/format.ts'
import { defined } from '../../../results/defined.ts'
import type { Reason } from '../../../results/outcome.ts'
import type { VerdictRecord } from '../../../results/run.ts'
import { recordUnjudged } from '../../../results/unjudged.ts'
import { UsageError } from '../../errors.ts'
import { weakerModels } from '../infer-model.ts'
import { findRun, type JudgeInput } from '../input.ts'
import type { RunningLimits } from '../limits.ts'
import { judgeHistory, withNotes } from '../record.ts'
import { selectCheckers, withModel } from '../select.ts'
import { keepSettled } from './settled.ts'

export interface Prefix {
  /** A settled violation, or unknown with one reason, which says what is known. */
  readonly verdict: VerdictRecord
  /** Whether the history has the mark of a run's end. It is then left to the ordinary check. */
  readonly hasEnded?: true
}

/** @param history ends with `GROWING` */
export const judgePrefix = async (
  input: JudgeInput,
  history: History,
  startLimits: () => RunningLimits,
): Promise<Prefix> => {
  const events = Math.max(0, history.length - 1)
  const undecided = (message: string, code: Reason['code'] = 'incomplete-run'): Prefix => ({
    verdict: { ...recordUnjudged(input.path, { code, message }), events },
  })
  if (findObservations(history, 'phase').some(({ phase }) => phase === 'end'))
    return { ...undecided('the history has ended, and was not checked yet'), hasEnded: true }
  const checkers = await selectSettling(input, history)
  if (typeof checkers === 'string') return undecided(checkers)
  const verdict = judgeHistory(input.path, history, checkers, startLimits())
  const start = `the first ${pluralize(events, 'event')}`
  if (verdict.valid === false) {
    const note = `found in ${start}; the rest of the history was not checked`
    return { verdict: withNotes({ ...verdict, reasons: [], events }, [note]) }
  }
  const limit = verdict.reasons.find(
    ({ code }) => code === 'out-of-time' || code === 'out-of-memory',
  )
  return limit === undefined
    ? undecided(`no violation is certain in ${start}`)
    : undecided(`the check of ${start} did not end`, limit.code)
}

/** The checkers, or why there are none yet. @throws UsageError for options that fit no history */
const selectSettling = async (asked: JudgeInput, history: History) => {
  const isInferred = asked.choice?.model === undefined
  try {
    const { choice } = await withModel(asked, history)
    const model = choice?.model
    // Once a value is written again, these operations turn out to be those of `dirty-read`.
    if (isInferred && model === 'causal-reverse') return 'the model is not certain yet: use --model'
    // As in the ordinary check, operations that fit two models must violate both.
    const weaker = isInferred && model !== undefined ? weakerModels[model] : undefined
    const used = weaker ?? choice
    const all = await selectCheckers({ ...asked, ...defined({ choice: used }) })
    const context = {
      model: used?.model,
      initial: choice?.initial?.value,
      initials: choice?.initials,
    }
    return keepSettled(all, defined(context))
  } catch (error) {
    // Later operations may tell the model.
    const mayPass = error instanceof UsageError && isInferred && !(await findRun(asked.path))
    if (mayPass) return error.message
    throw error
  }
}
