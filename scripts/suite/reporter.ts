/**
 * Vitest's default reporter, shortened so that a passing run fits a screen. Failures appear in full, with the console output
 * of the failed tests. In `.ci/run`, a skipped test fails the run, unless it lacks an optional toolchain.
 */
import { DefaultReporter, type TestModule, type TestSpecification } from 'vitest/node'
import {
  formatSuiteSummary,
  isAvoidableSkip,
  type TestOutcome,
  type TestRunFacts,
} from './closing-lines.ts'
import { allToolNames, mustRunEveryTest, type Tool } from './tools.ts'

const MIN_PROGRESS_INTERVAL_MS = 30_000

const listOutcomes = (module: TestModule): readonly TestOutcome[] => {
  const outcomes = [...module.children.allTests()].map((test): TestOutcome => {
    const result = test.result()
    if (result.state === 'skipped') return { state: 'skipped', note: result.note }
    // A test that is still pending at the end was interrupted, so it counts as failed.
    return { state: result.state === 'passed' ? 'passed' : 'failed' }
  })
  // A file that cannot be loaded, or whose hook fails, counts as one more failure.
  return module.errors().length > 0 ? [...outcomes, { state: 'failed' }] : outcomes
}

export class ShortReporter extends DefaultReporter {
  private finishedFiles = 0
  private progressTimer: NodeJS.Timeout | undefined

  constructor(private readonly facts: TestRunFacts) {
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

  /** Adds the tools whose projects the command line left out, as `npm test` does. */
  private listUnusedTools(): readonly Tool[] {
    const isLeftOut = (tool: Tool): boolean =>
      (tool === 'docker' || tool === 'browser') &&
      !this.ctx.projects.some(({ name }) => name === tool)
    return allToolNames.filter((tool) => this.facts.unusedTools.includes(tool) || isLeftOut(tool))
  }

  override onTestRunEnd(...end: Parameters<DefaultReporter['onTestRunEnd']>): void {
    clearTimeout(this.progressTimer)
    super.onTestRunEnd(...end)
    const [modules] = end
    const facts = { ...this.facts, unusedTools: this.listUnusedTools() }
    for (const line of formatSuiteSummary(modules.flatMap(listOutcomes), facts)) this.log(line)

    const withSkips = modules.filter((module) => listOutcomes(module).some(isAvoidableSkip))
    if (!mustRunEveryTest || withSkips.length === 0) return
    const names = withSkips.map(({ relativeModuleId }) => relativeModuleId).join(', ')
    this.error(`CI must run every test, but tests were skipped in ${names}`)
    process.exitCode = 1
  }
}
