/** Records what a visit has let pass. */
import type { Verdict } from '../../../core/checker.ts'
import type { UsedExcuse } from '../../../core/excuses.ts'
import { formatValue } from '../../../core/js-values.ts'
import { LISTS } from '../calls.ts'
import type { View, VisitSettings } from './orders.ts'
import { removeIgnored } from './references.ts'

const withExcuse = (verdict: Verdict, name: UsedExcuse['name'], cases: readonly string[]): Verdict =>
  verdict.valid === true && cases.length > 0
    ? { ...verdict, excuses: [...(verdict.excuses ?? []), { name, count: cases.length, detail: cases.join(', ') }] }
    : verdict

/** @param what such as "race of order" */
export const excuseAllowed = (verdict: Verdict, what: string): Verdict =>
  withExcuse({ ...verdict, notes: [...(verdict.notes ?? []), `${LISTS.allowed}: ${what}`] }, 'allowed-rule', [what])

export const excuseMasked = (verdict: Verdict, paths: ReadonlySet<string>): Verdict =>
  withExcuse(verdict, 'masked-field', [...paths])

/** Counts only the ignored fields that an answer of this run has. */
export const withIgnoredFields = (verdict: Verdict, seen: View, { ignore, steps }: VisitSettings): Verdict => {
  const answers = [
    ...Object.entries(seen.reads),
    ...seen.answers.flatMap((answer) => steps.map((step) => [step, answer] as const)),
  ]
  const occurs = (field: string): boolean =>
    answers.some(
      ([name, { body }]) => formatValue(removeIgnored(body, name.replace(/.*:/, ''), [field])) !== formatValue(body),
    )
  return withExcuse(verdict, 'ignored-field', ignore.filter(occurs))
}
