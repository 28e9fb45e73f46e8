/** Describes the minimized run of a hunt or of `shrink`. */

import { describeViolationRate } from '../../results/violation-share.ts'
import type { ConfirmationResult } from '../search/minimize/confirmation.ts'
import type { MinimizedFinding } from '../search/minimize/minimize.ts'
import { describeSize } from '../search/minimize/size.ts'

export const describeMinimizedRun = ({
  report,
  record,
  repeated,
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
    ...(repeated ? [describeViolationRate(repeated, 'the minimized run showed the anomaly')] : []),
    ...(exactness ? [exactness.message] : []),
    ...Object.values(confirmation ?? {}).map(({ message }: ConfirmationResult) => message),
    ...(savedTo === undefined ? [] : [`saved to ${savedTo}`]),
  ].join('\n')

/** Returns the fields that describe a minimized run in the `--json` output. */
export const minimizedRunToJson = (minimized: MinimizedFinding): object => {
  const { folder, record, verdict, candidates, savedTo, repeated, exactness } = minimized
  const exact = exactness?.isExact
  const { real, ext4 } = minimized.confirmation ?? {}
  const trials = { confirmed: real?.isShown, showsOnExt4: ext4?.isShown }
  return {
    folder,
    hunt: record,
    results: [verdict],
    candidates,
    finding: savedTo,
    repeated,
    exact,
    ...trials,
  }
}
