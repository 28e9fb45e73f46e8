/** Describes the excuses that a result has used, in the same words for the console, pages and JUnit. */
import { excuses, type UsedExcuse } from '../../checkers/core/excuses.ts'
import { formatCount, printableLine } from './text.ts'

/** @example '2× a scheduled job failed: mail (logs in results/runs/…)' */
export const describeExcuses = (used: readonly UsedExcuse[] = []): readonly string[] =>
  used.map(({ name, count, detail, run }) => {
    const example = detail === undefined ? '' : `: ${printableLine(detail, 600)}`
    return `${formatCount(count)}× ${excuses[name].says}${example}${run ? ` (logs in ${printableLine(run, 300)})` : ''}`
  })
