/**
 * Vitest's default reporter, shortened so that a passing run fits a screen. Failures appear in full, with the console output
 * of the failed tests. In CI, a skipped test fails the run, because CI provides everything that the tests need.
 * Tests outside the suite, and those that lack an optional toolchain, are only counted.
 */
import { writeFileSync } from 'node:fs'
import { DefaultReporter, type TestModule, type TestSpecification } from 'vitest/node'
import { NOT_IN_SAMPLE, suite } from '../../checkers/testing/runs.ts'
import {
  formatClosingLines,
  isAvoidableSkip,
  type SuiteLimits,
  type TestOutcome,
} from './closing-lines.ts'
import { maySkipTests } from './tools.ts'

const MIN_PROGRESS_INTERVAL_MS = 30_000

const listOutcomes = (module: TestModule): readonly TestOutcome[] => {
  const file = module.moduleId
  const outcomes = [...module.children.allTests()].map((test): TestOutcome => {
    const result = test.result()
    const isLeftOut = test.tags.some((tag) => suite.skippedTags.includes(tag))
    if (result.state === 'skipped')
      return { file, state: 'skipped', note: isLeftOut ? NOT_IN_SAMPLE : result.note }
    // A test that is still pending at the end was interrupted, so it counts as failed.
    return { file, state: result.state === 'passed' ? 'passed' : 'failed' }
  })
  // A file that cannot be loaded, or whose hook fails, counts as one more failure.
  return module.errors().length > 0 ? [...outcomes, { file, state: 'failed' }] : outcomes
}

export class ShortReporter extends DefaultReporter {
  private finishedFiles = 0
  private progressTimer: NodeJS.Timeout | undefined

  constructor(private readonly limits: SuiteLimits) {
    super({ silent: 'passed-only' })
  }

  override onTestRunStart(files: readonly TestSpecification[]): void {
    super.onTestRunStart(files)
    this.finishedFiles = 0
    // On a terminal, Vitest shows the progress in place.
    if (!this.isTTY) this.scheduleProgress(files.length, 0)
  }

  /** Schedules the next progress line. The intervals grow with the elapsed time, so half an hour prints only 16 lines. */
  private scheduleProgress(files: number, elapsedMs: number): void {
    const intervalMs = Math.max(MIN_PROGRESS_INTERVAL_MS, elapsedMs / 4)
    this.progressTimer = setTimeout(() => {
      const seconds = Math.round((elapsedMs + intervalMs) / 1000)
      this.log(
        `${String(seconds).padStart(5)} s  ${this.finishedFiles} of ${files} test files done`,
      )
      this.scheduleProgress(files, elapsedMs + intervalMs)
    }, intervalMs).unref()
  }

  protected override printTestModule(module: TestModule): void {
    this.finishedFiles++
    if (module.state() === 'failed') super.printTestModule(module)
  }

  override onTestRunEnd(...end: Parameters<DefaultReporter['onTestRunEnd']>): void {
    clearTimeout(this.progressTimer)
    super.onTestRunEnd(...end)
    const [modules, unhandledErrors] = end
    for (const line of formatClosingLines(modules.flatMap(listOutcomes), this.limits))
      this.log(line)

    const withSkips = modules.filter((module) => listOutcomes(module).some(isAvoidableSkip))
    // List the failed files so that .ci/run can retry them. The list stays empty if the run also failed for another reason.
    const failedElsewhere = unhandledErrors.length > 0 || withSkips.some((module) => module.ok())
    const failed = failedElsewhere ? [] : modules.filter((module) => !module.ok())
    const list = process.env.SCHISM_FAILED_FILES
    if (list) writeFileSync(list, failed.map(({ moduleId }) => `${moduleId}\n`).join(''))

    if (maySkipTests() || withSkips.length === 0) return
    const names = withSkips.map(({ relativeModuleId }) => relativeModuleId).join(', ')
    this.error(`CI must run every test, but tests were skipped in ${names}`)
    process.exitCode = 1
  }
}
