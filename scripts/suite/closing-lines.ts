/** The last lines of a test run: the tests that did not run, the reasons, the command that runs them, and the totals. */
import { NOT_IN_SAMPLE, type Suite } from '../../checkers/testing/runs.ts'
import { LACKS_TOOLCHAIN } from '../../harness/testing/toolchains.ts'
import { INSTALL_COMMAND, listMissingFor, type MissingTool } from './tools.ts'

export interface TestOutcome {
  readonly file: string
  readonly state: 'passed' | 'failed' | 'skipped'
  /** The reason that a skipped test gave. */
  readonly note?: string | undefined
}

export interface SuiteLimits {
  readonly missingTools: readonly MissingTool[]
  readonly suite: Suite
  /** Patterns of the files that cannot be loaded on this platform, so their tests cannot be counted. */
  readonly unportable: readonly string[]
}

const countTests = ({ length }: readonly unknown[]): string =>
  `${length} test${length === 1 ? '' : 's'}`

const lacksToolchain = ({ note }: TestOutcome): boolean =>
  note?.startsWith(LACKS_TOOLCHAIN) === true

/** Whether a test was skipped although it belongs to the suite, and CI provides everything that it needs. */
export const isAvoidableSkip = (test: TestOutcome): boolean =>
  test.state === 'skipped' && test.note !== NOT_IN_SAMPLE && !lacksToolchain(test)

export const formatClosingLines = (
  tests: readonly TestOutcome[],
  { missingTools, suite: { inputShare }, unportable }: SuiteLimits,
): readonly string[] => {
  const inState = (wanted: TestOutcome['state']) => tests.filter(({ state }) => state === wanted)
  const skipped = inState('skipped')
  // A test that needs two missing tools is counted under the first tool only, so that the numbers add up to the total.
  const firstMissing = ({ file }: TestOutcome) => listMissingFor(file, missingTools)[0]
  const lines = missingTools.flatMap((tool) => {
    const blocked = skipped.filter((test) => firstMissing(test) === tool)
    const reason = tool.reason.split('\n')[0]
    return blocked.length === 0
      ? []
      : [`Skipped ${countTests(blocked)} for lack of ${tool.name}: ${reason}`]
  })
  if (lines.length > 0) lines.push(`  To install the missing tools on Debian: ${INSTALL_COMMAND}`)

  const runnable = skipped.filter((test) => firstMissing(test) === undefined)
  const unsampled = runnable.filter(({ note }) => note === NOT_IN_SAMPLE)
  const percent = Math.round(inputShare * 100)
  if (percent < 100)
    lines.push(
      `Skipped ${countTests(unsampled)} to save time, and drew only ${percent} % of the inputs of the large random tests.`,
      '  To run everything: SCHISM_SUITE=full npm test',
    )
  for (const note of new Set(runnable.filter(lacksToolchain).map((test) => test.note)))
    lines.push(`Skipped ${countTests(runnable.filter((test) => test.note === note))} ${note}`)
  const others = runnable.filter(isAvoidableSkip)
  if (others.length > 0)
    lines.push(
      `Skipped ${countTests(others)} for other reasons, such as the platform, a need for root, or a name filter.`,
    )
  if (unportable.length > 0)
    lines.push(
      'Not counted: the test files that cannot run on this platform. scripts/suite/unportable-tests.ts lists them.',
    )
  return [
    ...lines,
    `${inState('passed').length} passed, ${inState('failed').length} failed, ${skipped.length} skipped`,
  ]
}
