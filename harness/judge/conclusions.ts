/**
 * Combines the verdicts of several runs into the result of a test or a search, with or without an expected violation.
 */

import { mergeExcuses, type UsedExcuse } from '../../checkers/core/excuses.ts'
import {
  type Conclusion,
  deriveConclusion,
  isSuspicious,
  type Outcome,
  outcomeOfReason,
  outcomes,
  type Reason,
} from '../../results/contracts/outcome.ts'
import type { JudgedRule } from '../../results/contracts/rules.ts'
import type { VerdictRecord } from '../../results/contracts/run.ts'
import { mergeRules } from '../../results/report/rules.ts'
import { pluralize } from '../../results/report/text.ts'
import { withExcuses } from './record.ts'

type Judged = Pick<VerdictRecord, 'outcome' | 'reasons' | 'anomalies' | 'rules' | 'excuses'>

/** The result of several runs. If the user expected a violation, `expected` says whether it was found. */
export interface CombinedConclusion extends Conclusion {
  readonly expected?: string
  /** What has passed only with an excuse, in all runs together. */
  readonly excuses?: readonly UsedExcuse[]
}

/**
 * Combines verdicts: every run must be valid. If a violation is expected, at least one run must show it instead, and no
 * run may show an unexpected anomaly.
 * @param expect the types of the expected anomalies, separated by commas; '' for any
 * @param more further reasons why the runs together are not valid
 */
export const concludeRuns = (
  verdicts: readonly Judged[],
  expect?: string,
  more: readonly Reason[] = [],
): CombinedConclusion => {
  const reasons = [...verdicts.flatMap((verdict) => verdict.reasons), ...more]
  if (verdicts.length === 0) reasons.push({ code: 'not-run', message: 'no run has ended' })
  const found = verdicts.flatMap(({ anomalies }) => anomalies.map(({ type }) => type))
  const used = verdicts.flatMap(({ excuses = [] }) => excuses)
  return withExcuses(applyExpectation(deriveConclusion(reasons, found.length > 0), found, expect), used)
}

const applyExpectation = (
  plain: Conclusion,
  found: readonly string[],
  expect: string | undefined,
): CombinedConclusion => {
  if (expect === undefined) return plain
  const types = expect === '' ? found : expect.split(',')
  const wanted = `expected ${expect === '' ? 'a violation' : `the violation ${types.join(' or ')}`}`
  if (plain.outcome === 'valid') {
    const expected = `${wanted}, found none`
    return { ...deriveConclusion([{ code: 'not-reproduced', message: expected }]), expected }
  }
  if (plain.outcome !== 'violation') return { ...plain, expected: `${wanted}, but there is no verdict` }
  const others = [...new Set(found)].filter((type) => !types.includes(type))
  if (others.length === 0) {
    // The expected violation was found, so unknown verdicts of other runs are ignored. Errors and interrupts still
    // count.
    const failures = plain.reasons.filter((reason) => outcomeOfReason(reason) !== 'unknown')
    return {
      ...deriveConclusion(failures),
      expected: `${wanted}: found it`,
      excuses: [{ name: 'expected-violation', count: 1 }],
    }
  }
  const also = found.some((type) => types.includes(type)) ? 'and also ' : ''
  return { ...plain, expected: `${wanted}, ${also}found ${others.join(', ')}` }
}

/**
 * Counts outcomes, such as `7 valid, 1 violation, 0 unknown, no errors`.
 * @param suspected counts the violations that are not confirmed, as text
 */
export const describeOutcomes = (
  all: readonly Pick<Conclusion, 'outcome'>[],
  suspected: readonly string[] = [],
): string => {
  const count = (wanted: Outcome): number => all.filter(({ outcome }) => outcome === wanted).length
  const confirmed = count('violation') === 0 && suspected.length > 0 ? [] : [pluralize(count('violation'), 'violation')]
  const violations = [...confirmed, ...suspected].join(', ')
  return `${count('valid')} valid, ${violations}, ${count('unknown')} unknown, ${pluralize(count('error'), 'error')}`
}

/** Counts the outcomes of a search, which may have millions of runs. */
export class OutcomeTally {
  readonly counts = Object.fromEntries(outcomes.map((one) => [one, 0])) as Record<Outcome, number>
  /** One example reason per outcome, taken from the first run with that outcome. */
  readonly examples: Partial<Record<Outcome, Reason>> = {}
  /** The rules of all runs, merged. */
  rules: readonly JudgedRule[] = []
  /** The excuses of all runs, and those of the search itself. */
  excuses: readonly UsedExcuse[] = []
  private readonly anomalies = new Set<string>()
  private suspicion: Reason | undefined

  get runs(): number {
    return outcomes.reduce((sum, outcome) => sum + this.counts[outcome], 0)
  }

  /** The first error, and the first sign that something is wrong. Valid runs do not make up for these. */
  get problems(): readonly Reason[] {
    return [this.examples.error, this.suspicion].filter((one) => one !== undefined)
  }

  /** @param name the run, for messages, such as `seed 7` */
  add({ outcome, reasons, anomalies, rules = [], excuses = [] }: Judged, name: string): void {
    this.excuse(...excuses)
    this.rules = mergeRules([...this.rules, ...rules])
    this.counts[outcome]++
    const named = reasons.map((reason) => ({ ...reason, message: `${name}: ${reason.message}` }))
    if (named[0]) this.examples[outcome] ??= named[0]
    this.suspicion ??= named.find(isSuspicious)
    for (const { type } of anomalies) this.anomalies.add(type)
  }

  excuse(...used: readonly UsedExcuse[]): void {
    if (used.length > 0) this.excuses = mergeExcuses([...this.excuses, ...used])
  }

  /**
   * Some random runs prove nothing, for example because their faults leave no node up. So a search is valid if most of
   * its runs are, and none has a violation or an error, or shows that something is wrong.
   * @param more further reasons why the search is not valid
   * @param voters the runs of which most must have a verdict; default: all
   */
  conclude(more: readonly Reason[], expect?: string, voters: OutcomeTally = this): CombinedConclusion {
    const { examples, anomalies } = this
    const { counts, runs } = anomalies.size > 0 ? this : voters
    const reasons = [...more, ...this.problems]
    if (counts.valid + counts.violation <= counts.unknown) {
      const why = examples.unknown ? `; ${examples.unknown.message}` : ''
      const judged = counts.valid + counts.violation
      // The totals of the search give the number of runs. A second one, without the small runs, would contradict it.
      const noun = runs < this.runs ? 'full run' : 'run'
      const some = `only ${pluralize(judged, noun)} got a verdict, which is too few`
      const message = `${judged === 0 ? `no ${noun} got a verdict` : some}${why}`
      reasons.push({ code: 'too-few-verdicts', message })
    }
    const conclusion = applyExpectation(deriveConclusion(reasons, anomalies.size > 0), [...anomalies], expect)
    return withExcuses(conclusion, this.excuses)
  }
}
