/** The last lines of a test run: the tests that did not run and why, the seed, and the totals. */
import { LACKS_TOOLCHAIN } from '../../harness/testing/toolchains.ts'
import { type Tool, tools } from './tools.ts'

export interface TestOutcome {
  readonly state: 'passed' | 'failed' | 'skipped'
  /** The reason that a skipped test gave. */
  readonly note?: string | undefined
}

export interface TestRunFacts {
  /** The value of `SCHISM_SEED`, if it is set. */
  readonly seed: number | undefined
  /** The tools whose test files were not loaded. */
  readonly unusedTools: readonly Tool[]
  /** Patterns of the files that cannot be loaded on this platform. */
  readonly unportable: readonly string[]
}

const countTests = ({ length }: readonly unknown[]): string => `${length} test${length === 1 ? '' : 's'}`

const lacksToolchain = ({ note }: TestOutcome): boolean => note?.startsWith(LACKS_TOOLCHAIN) === true

/** Whether a test was skipped although CI provides everything that it needs. */
export const isAvoidableSkip = (test: TestOutcome): boolean => test.state === 'skipped' && !lacksToolchain(test)

export const formatSuiteSummary = (
  tests: readonly TestOutcome[],
  { seed, unusedTools, unportable }: TestRunFacts,
): readonly string[] => {
  const inState = (wanted: TestOutcome['state']) => tests.filter(({ state }) => state === wanted)
  const skipped = inState('skipped')
  const lines = seed === undefined ? [] : [`Random tests used SCHISM_SEED=${seed}.`]
  if (unusedTools.length > 0) {
    const needs = new Intl.ListFormat('en-GB', { type: 'disjunction' }).format(
      unusedTools.map((tool) => `${tools[tool].name} (*.${tool}.test.ts)`),
    )
    lines.push(`Not run: the tests that need ${needs}. .ci/run runs them.`)
  }
  if (unportable.length > 0)
    lines.push('Not run: the tests that need another platform (scripts/suite/unportable-tests.ts).')
  for (const note of new Set(skipped.filter(lacksToolchain).map((test) => test.note)))
    lines.push(`Skipped ${countTests(skipped.filter((test) => test.note === note))} ${note}`)
  const others = skipped.filter(isAvoidableSkip)
  if (others.length > 0)
    lines.push(`Skipped ${countTests(others)} because of the platform, a need for root, or a name filter.`)
  return [...lines, `${inState('passed').length} passed, ${inState('failed').length} failed, ${skipped.length} skipped`]
}
