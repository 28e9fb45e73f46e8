/** Sums up rules over several checkers or runs, and puts them into words. All reports use these lines. */
import type { JudgedRule } from '../contracts/rules.ts'
import type { FoundAnomaly, VerdictRecord } from '../contracts/run.ts'
import { formatCount, printableLine } from './text.ts'

/**
 * A rule that one checker or run has tested counts as tested. A run that ended early must not hide that the others
 * missed it.
 */
const PRECEDENCE: readonly JudgedRule['status'][] = ['broken', 'held', 'not-tested', 'undecided']

/**
 * Merges the entries with the same sentence, such as those of each channel of a broadcast, or of each run of a hunt. It
 * keeps the highest count, which is a lower bound if the entries differ.
 */
export const mergeRules = (rules: Iterable<JudgedRule>): readonly JudgedRule[] => {
  const merged = new Map<string, JudgedRule>()
  for (const rule of rules) {
    const known = merged.get(rule.says)
    const order = known && PRECEDENCE.indexOf(rule.status) - PRECEDENCE.indexOf(known.status)
    if (known === undefined || order! < 0) merged.set(rule.says, rule)
    else if (order === 0 && rule.tested !== known.tested) {
      const [fewer, more] = (rule.tested ?? 0) > (known.tested ?? 0) ? [known, rule] : [rule, known]
      merged.set(rule.says, fewer.tested ? { ...more, isLowerBound: true } : more)
    }
  }
  return [...merged.values()]
}

/**
 * The rule that an anomaly breaks. Undefined if its checker declares no rules, or the verdict is from an older version.
 */
export const findRuleOf = (
  { rules }: Pick<VerdictRecord, 'rules'>,
  anomaly: FoundAnomaly | undefined,
): JudgedRule | undefined => rules?.find(({ checker, name }) => checker === anomaly?.checker && name === anomaly.rule)

/** The status of a rule in words. */
export const ruleLabels = {
  broken: 'broken',
  held: 'held',
  undecided: 'undecided',
  'not-tested': 'not tested',
} as const

/** How often a rule was tested: `120`, or `at least 20,000`. */
export const formatTimesTested = ({ tested = 0, isLowerBound }: JudgedRule): string =>
  `${isLowerBound ? 'at least ' : ''}${formatCount(tested)}`

/** The sentence of a rule, with its source if it is broken, and otherwise with what has tested it or would have. */
export const describeRule = (rule: JudgedRule): string => {
  const { says, source, situation, isLowerBound, status } = rule
  const detail = {
    broken: ` (${source})`,
    held: ` (${formatTimesTested(rule)}×)`,
    undecided: '',
    'not-tested': ` (needs ${situation}${isLowerBound ? '; only a part of the history was searched for it' : ''})`,
  }[status]
  return printableLine(says + detail, 400)
}

/** Describes the rules with one status. */
export const listRuleTexts = (rules: readonly JudgedRule[] = [], status: JudgedRule['status']): readonly string[] =>
  mergeRules(rules).flatMap((rule) => (rule.status === status ? [describeRule(rule)] : []))

/**
 * Describes the broken rules in the order of their anomalies, so that the first one belongs to the headline and the
 * proof.
 */
export const listBrokenRules = (verdict: Pick<VerdictRecord, 'rules' | 'anomalies'>): readonly string[] => {
  const ordered = verdict.anomalies.flatMap((anomaly) => findRuleOf(verdict, anomaly) ?? [])
  return listRuleTexts([...ordered, ...(verdict.rules ?? [])], 'broken')
}

/** Says how many rules several runs have tested, and names the others. Empty if no run had rules. */
export const describeRuleCoverage = (rules: Iterable<JudgedRule>): readonly string[] => {
  const merged = mergeRules(rules)
  const missed = listRuleTexts(merged, 'not-tested')
  const undecided = merged.filter(({ status }) => status === 'undecided').length
  if (merged.length === 0) return []
  return [
    `rules: ${merged.length - missed.length - undecided} of ${merged.length} tested${undecided > 0 ? `, ${undecided} undecided` : ''}`,
    ...missed.map((text) => `  never tested: ${text}`),
  ]
}
