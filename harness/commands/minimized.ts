/** Describes the minimized run of a hunt or of `shrink`. */

import {
  describeViolationRate,
  type ViolationRate,
  withConfidenceInterval,
} from '../../results/contracts/violation-share.ts'
import { shortenPath } from '../../results/replay-command.ts'
import { label } from '../../results/report/render/lines.ts'
import { formatFact, formatScreen } from '../../results/report/render/screen.ts'
import { pluralize } from '../../results/report/text.ts'
import type { ConfirmationResult } from '../search/minimize/confirmation.ts'
import type { MinimizedFinding } from '../search/minimize/minimize.ts'
import { describeSize } from '../search/minimize/size.ts'

const findRate = ({ measured }: MinimizedFinding['plan']): ViolationRate | undefined =>
  measured && withConfidenceInterval(measured)

/** The lines about a minimized run on the screen of its violation. They keep whatever weakens the finding. */
export const listMinimizedFacts = (minimized: MinimizedFinding): readonly string[] => {
  const { record, plan, exactness, confirmation, savedTo, mayHaveNeedlessFaults } = minimized
  const repeated = findRate(plan)
  const { before, after } = record
  const size = `${pluralize(after.operations, 'operation')} and ${pluralize(after.episodes, 'fault')}`
  const isSmaller = after.operations < before.operations || after.episodes < before.episodes
  const needless = mayHaveNeedlessFaults ? '; it may have faults that it does not need' : ''
  const trials = [
    exactness?.isExact ? 'exact in 2 of 2 replays' : exactness?.message,
    ...Object.values(confirmation ?? {}).map(
      ({ isShown, message }: ConfirmationResult) => isShown !== undefined && message,
    ),
  ].filter(Boolean)
  return [
    ...(isSmaller
      ? formatFact('minimized', `to ${size}, from ${before.operations} and ${before.episodes}${needless}`)
      : formatFact('size', size + needless)),
    ...formatFact('replays', trials.join('; ') || undefined, 2),
    ...formatFact('variants', repeated && describeViolationRate(repeated, 'showed it')),
    ...(savedTo === undefined ? [] : [`${label('saved to')}${shortenPath(savedTo)}`]),
  ]
}

/** @param isBrief whether the text must fit one screen */
export const describeMinimizedRun = (minimized: MinimizedFinding, isBrief = false): string =>
  isBrief && minimized.report.screen
    ? formatScreen(minimized.report.screen, listMinimizedFacts(minimized))
    : describeInFull(minimized)

const describeInFull = ({
  report,
  record,
  plan,
  exactness,
  confirmation,
  savedTo,
  mayHaveNeedlessFaults,
}: MinimizedFinding): string =>
  [
    report.text,
    '',
    `minimized: ${describeSize(record.before)} -> ${describeSize(record.after)}`,
    ...(mayHaveNeedlessFaults
      ? ['it may have faults that it does not need: no exact run has tried it without each of them']
      : []),
    ...(plan.measured ? [describeViolationRate(findRate(plan)!, 'its variants showed the anomaly')] : []),
    ...(exactness ? [exactness.message] : []),
    ...Object.values(confirmation ?? {}).map(({ message }: ConfirmationResult) => message),
    ...(savedTo === undefined ? [] : [`saved to ${savedTo}`]),
  ].join('\n')

/** Returns the fields that describe a minimized run in the `--json` output. */
export const minimizedRunToJson = (minimized: MinimizedFinding): object => {
  const { folder, record, verdict, candidates, savedTo, plan, exactness } = minimized
  const exact = exactness?.isExact
  const { real, ext4 } = minimized.confirmation ?? {}
  const trials = { confirmed: real?.isShown, showsOnExt4: ext4?.isShown }
  return {
    folder,
    hunt: record,
    results: [verdict],
    candidates,
    finding: savedTo,
    repeated: findRate(plan),
    exact,
    ...trials,
  }
}
