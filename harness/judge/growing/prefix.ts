/** Checks a prefix of a growing history, on the worker thread. It writes nothing to the run's folder. */
import type { History } from '../../../checkers/core/history/history.ts'
import { findObservations } from '../../../checkers/shared/fault-events.ts'
import { pluralize } from '../../../checkers/shared/format.ts'
import type { Reason } from '../../../results/contracts/outcome.ts'
import type { VerdictRecord } from '../../../results/contracts/run.ts'
import { makeUnjudgedVerdict } from '../../../results/contracts/unjudged.ts'
import { omitUndefined } from '../../../results/defined.ts'
import { UsageError } from '../../base/errors.ts'
import { weakerModels } from '../infer-model.ts'
import { findRun, type JudgeInput } from '../input.ts'
import type { RunningLimits } from '../limits.ts'
import { judgeHistory, withNotes } from '../record.ts'
import { selectCheckers, withModel } from '../select.ts'
import { restrictToSettledAnomalies } from './settled.ts'

export interface PrefixResult {
  /** Either a settled violation (see `settled.ts`), or unknown with one reason that says how far the check got. */
  readonly verdict: VerdictRecord
  /** Set if the history has its end marker. The regular check takes over from there. */
  readonly hasEnded?: true
}

/**
 * Checks the events so far for a violation that no later event can undo. `history` must end with
 * `RUN_IN_PROGRESS_EVENT`.
 */
export const judgePrefix = async (
  input: JudgeInput,
  history: History,
  startLimits: () => RunningLimits,
): Promise<PrefixResult> => {
  const events = Math.max(0, history.length - 1)
  const undecided = (message: string, code: Reason['code'] = 'incomplete-run'): PrefixResult => ({
    verdict: { ...makeUnjudgedVerdict(input.path, { code, message }), events },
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
  const limit = verdict.reasons.find(({ code }) => code === 'out-of-time' || code === 'out-of-memory')
  return limit === undefined
    ? undecided(`no violation is certain in ${start}`)
    : undecided(`the check of ${start} did not end`, limit.code)
}

/** Returns the checkers, or the reason why none can be chosen yet. @throws UsageError for invalid options */
const selectSettling = async (asked: JudgeInput, history: History) => {
  const isInferred = asked.choice?.model === undefined
  try {
    const { choice } = await withModel(asked, history)
    const model = choice?.model
    // `causal-reverse` is only a guess so far: if a value is later written twice, the inferred model becomes
    // `dirty-read`.
    if (isInferred && model === 'causal-reverse') return 'the model is not certain yet: use --model'
    // If the operations fit two models, use the weaker one, as the final check does. A violation then holds for both.
    const weaker = isInferred && model !== undefined ? weakerModels[model] : undefined
    const used = weaker ?? choice
    const all = await selectCheckers({ ...asked, ...omitUndefined({ choice: used }) })
    const context = {
      model: used?.model,
      initial: choice?.initial?.value,
      initials: choice?.initials,
    }
    return restrictToSettledAnomalies(all, omitUndefined(context))
  } catch (error) {
    // Later operations may still identify the model.
    const mayPass = error instanceof UsageError && isInferred && !(await findRun(asked.path))
    if (mayPass) return error.message
    throw error
  }
}
