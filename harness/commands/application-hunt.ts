/** Sums up the hunt of an application in a few lines. `--verbose` and the page of the hunt have the rest. */
import { isForFailure, type UsedExcuse } from '../../checkers/core/excuses.ts'
import { LISTS } from '../../checkers/data-types/invariants/calls.ts'
import { describeExcuses } from '../../results/report/excuses.ts'
import { labelled, VALUE_COLUMNS } from '../../results/report/render/lines.ts'
import { listRuleTexts } from '../../results/report/rules.ts'
import { formatList, pluralize, printableLine } from '../../results/report/text.ts'
import { type Coverage, describeLists, describeSnapshotProblems, describeUnknownRuns } from '../search/loop/coverage.ts'
import type { HuntResult } from '../search/loop/hunt.ts'
import { formatEffort, listLevels } from '../search/loop/levels.ts'
import { describeAge } from '../search/sweep/age.ts'

/** @example '48 cases; 25 runs in 47 s' */
const describeWork = ({ runs, tookMs, earlierRuns, knownRuns, search, hasEnded }: Coverage): string => {
  const cases = listLevels(search).reduce((sum, { done }) => sum + done, 0)
  const earlier = earlierRuns > 0 ? `, and ${earlierRuns} more in earlier hunts of this build` : ''
  return [
    ...(cases > 0 ? [pluralize(cases, 'case')] : []),
    `${pluralize(runs.length, 'run')} in ${formatEffort(tookMs)}${earlier}`,
    ...(knownRuns > 0 ? [`${knownRuns} showed only known findings`] : []),
    ...(hasEnded ? ['nothing is left to try'] : []),
  ].join('; ')
}

/** Counts what no run has reached. A call is named, because the levels say nothing about it. */
const describeGaps = ({ rules, assertions, functions, search }: Coverage): readonly string[] => {
  const counts = {
    rule: listRuleTexts(rules, 'not-tested').length,
    assertion: [...assertions.values()].filter((runs) => runs === 0).length,
    function: functions.toJson()?.unreached.length ?? 0,
  }
  const gaps = Object.entries(counts).flatMap(([noun, count]) => (count > 0 ? pluralize(count, noun) : []))
  // Level 1 shows which calls succeed.
  const otherCalls = search.sweep?.levels[0]?.waiting === 0 ? search.sweep.scope.otherCalls : []
  const calls = printableLine(otherCalls.join(', '), 300)
  return [
    ...(calls ? [`the levels leave out ${calls}, which did not succeed in a run of a few calls`] : []),
    ...(gaps.length > 0 ? [`${formatList(gaps)}; see the page, or --verbose`] : []),
  ]
}

/** An excused failure keeps its example and its logs. Any other excuse keeps its example only if that fits its line. */
const describeExcuse = (used: UsedExcuse): string => {
  const [whole = '', short = ''] = describeExcuses([used, { name: used.name, count: used.count }])
  return isForFailure(used) || whole.length <= VALUE_COLUMNS ? whole : short
}

/** The lines between the headline of a hunt and the path of its page. */
export const describeApplicationHunt = (
  { coverage, summary }: Pick<HuntResult, 'coverage' | 'summary'>,
  advice: string | undefined,
): readonly string[] => {
  const isValid = summary.outcome === 'valid'
  const age = coverage.search.sweep?.scope.age
  return [
    ...labelled('tested', [describeWork(coverage)]),
    ...labelled('age', age ? [describeAge(age)] : []),
    ...labelled('not tested', isValid ? describeGaps(coverage) : []),
    // A hunt that passes counts its runs without a verdict as an excuse.
    ...labelled('unknown', isValid ? [] : describeUnknownRuns(coverage).map((line) => line.trim())),
    ...labelled('excused', (summary.excuses ?? []).map(describeExcuse)),
    ...labelled('note', [
      ...describeLists(coverage, [LISTS.hosts, LISTS.blind]),
      ...describeSnapshotProblems(coverage),
      ...(isValid && advice ? [advice] : []),
    ]),
  ]
}
