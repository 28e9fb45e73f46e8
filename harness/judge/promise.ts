/** Applies a workload's row of the promise table (`workloads/shared/promise-table.ts`) to the promise of a run. */
import type { Checker, Verdict } from '../../checkers/core/checker.ts'
import type { History } from '../../checkers/core/history/history.ts'
import { pluralize } from '../../checkers/shared/format.ts'
import { dropBound } from '../../checkers/shared/promises.ts'
import { withStepLimit } from '../../checkers/strong-consistency/sequential/decide-sequential.ts'
import type { RunRecord } from '../../results/contracts/run.ts'
import type { Workload } from '../plugin/workload.ts'

/**
 * Returns the consistency level that a workload checks for a promised model. Undefined if the workload cannot check
 * that model.
 */
export const findLevel = ({ promises }: Pick<Workload, 'promises'>, promise: string): string | undefined =>
  promises === undefined
    ? promise
    : Object.entries(promises).find(([, judged]) => judged.some((one) => one === dropBound(promise)))?.[0]

/**
 * Whether a workload can judge a promise.
 * @example canJudge(writeSkew, 'eventual') // false
 */
export const canJudge = (workload: Pick<Workload, 'promises'>, promise: string): boolean =>
  findLevel(workload, promise) !== undefined

/**
 * Returns the consistency model to check for a vendor's claim: `withoutLoss` if the claim has one, otherwise `model`.
 */
export const findJudgedPromise = ({ model, withoutLoss }: Omit<RunRecord['claim'], 'says'>): string =>
  withoutLoss ?? model

type Checkers = Readonly<Record<string, Checker>>

/**
 * The budget of the extra check that produces notes: it may poll its limits this many times, which takes about ten
 * seconds.
 */
const NOTE_POLLS = 1000

/**
 * Adds notes on anomalies that the promise allows. If all checkers of the promised level pass, any anomaly that a
 * stronger checker finds is allowed. This checks the history twice, so only stored runs do it.
 * @param strongest the checkers of the workload's strongest level
 */
export const noteAllowedAnomalies = (promised: Checkers, strongest: Checkers, promise: string): Checkers => {
  const verdicts = new WeakMap<History, Verdict[]>()
  const entries = Object.entries(promised)
  return Object.fromEntries(
    entries.map(([name, check], nth) => {
      const remembering: Checker = (history, limits) => {
        const verdict = check(history, limits)
        const all = [...(nth === 0 ? [] : (verdicts.get(history) ?? [])), verdict]
        verdicts.set(history, all)
        if (all.filter(({ valid }) => valid === true).length < entries.length) return verdict
        for (const stronger of Object.values(strongest)) {
          const notes = describeAllowed(stronger(history, withStepLimit(limits, NOTE_POLLS)), promise)
          if (notes.length > 0) return { ...verdict, notes: [...(verdict.notes ?? []), ...notes] }
        }
        return verdict
      }
      return [name, Object.assign(remembering, check)]
    }),
  )
}

const nouns: Readonly<Record<string, string>> = {
  duplicated: 'duplicate',
  missing: 'missed change',
  nonlinearizable: 'nonlinearizable operation',
  'G2-item': 'write skew',
  'G-single-item': 'read skew',
  'write-skew': 'write skew',
  'lost-update': 'lost update',
  'long-fork': 'long fork',
  'stale-read': 'stale read',
  'wrong-total': 'wrong total',
  'inconsistent-read': 'inconsistent read',
  'non-monotonic-read': 'non-monotonic read',
  phantom: 'phantom',
}

/** One note for each type of anomaly, such as "12 write skews, allowed at snapshot isolation". */
const describeAllowed = (verdict: Verdict, promise: string): readonly string[] => {
  if (verdict.valid !== false) return []
  // No promise allows losing an acknowledged write, so here `lost` means a late or unacknowledged write.
  const types = new Set(verdict.anomalies.map(({ type }) => type).filter((type) => type !== 'lost'))
  const where = promise.endsWith('-once') ? `with ${promise} delivery` : `at ${promise.replaceAll('-', ' ')}`
  return [...types].map((type) => {
    const noun = nouns[type] ?? `${type} violation`
    const count = verdict.stats?.[type]
    const found = typeof count === 'number' ? pluralize(count, noun) : `${noun}s`
    return `${found}, allowed ${where}`
  })
}
