/**
 * Vitest's default reporter, shortened so that a passing run fits a screen. Failures appear in full, with the console
 * output of the failed tests. In `.ci/run`, a skipped test fails the run, unless it lacks an optional toolchain.
 */
import { relative } from 'node:path'
import {
  DefaultReporter,
  type TestCase,
  type TestModule,
  type TestModuleState,
  type TestSpecification,
} from 'vitest/node'
import { withForwardSlashes } from '../../results/platform.ts'
import { root } from '../setup.mjs'
import { formatSuiteSummary, isAvoidableSkip, type TestOutcome, type TestRunFacts } from './closing-lines.ts'
import { estimateSeconds, estimateSecondsLeft, recordDurations } from './durations.ts'
import { chooseSeed } from './seed.ts'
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

const describeTimeLeft = (seconds: number): string =>
  seconds < 60 ? 'less than a minute left' : `about ${Math.round(seconds / 60)} min left`

export class ShortReporter extends DefaultReporter {
  /** When each file began, ms. It is infinite before that, and minus infinite after its end. */
  private readonly starts = new Map<string, number>()
  private readonly tookS: Record<string, number> = {}
  private progressTimer: NodeJS.Timeout | undefined

  constructor(private readonly facts: TestRunFacts) {
    super({ silent: 'passed-only' })
  }

  override onTestRunStart(files: readonly TestSpecification[]): void {
    super.onTestRunStart(files)
    this.starts.clear()
    for (const { moduleId } of files) this.starts.set(withForwardSlashes(relative(root, moduleId)), Infinity)
    this.scheduleProgress(0)
  }

  override onTestModuleQueued(module: TestModule): void {
    super.onTestModuleQueued(module)
    this.starts.set(module.relativeModuleId, performance.now())
  }

  /**
   * Schedules the next progress line. The intervals grow with the elapsed time, so half an hour prints only 16 lines.
   */
  private scheduleProgress(elapsedMs: number): void {
    const intervalMs = Math.max(MIN_PROGRESS_INTERVAL_MS, elapsedMs / 4)
    this.progressTimer = setTimeout(() => {
      this.log(this.describeProgress(Math.round((elapsedMs + intervalMs) / 1000)))
      this.scheduleProgress(elapsedMs + intervalMs)
    }, intervalMs).unref()
  }

  private describeProgress(elapsedS: number): string {
    const files = [...this.starts].map(([file, start]) => ({
      estimateS: estimateSeconds(file),
      ranS: Math.max(0, performance.now() - start) / 1000,
    }))
    const done = files.filter(({ ranS }) => ranS === Infinity).length
    const left = describeTimeLeft(estimateSecondsLeft(files, elapsedS))
    return `${String(elapsedS).padStart(5)} s  ${done} of ${files.length} test files done, ${left}`
  }

  protected override printTestModule(module: TestModule): void {
    const file = module.relativeModuleId
    this.tookS[file] = (performance.now() - this.starts.get(file)!) / 1000
    this.starts.set(file, -Infinity)
    if (module.state() !== 'failed') return
    super.printTestModule(module)
    // A fix changes the code, and with it the seed.
    const project = module.project.name === 'unit' ? '' : ` --project=${module.project.name}`
    this.log(`   to repeat: SCHISM_SEED=${chooseSeed(module.moduleId)} npm test -- ${file}${project}`)
  }

  /** The default lists every test of a failed file. */
  protected override printTestCase(state: TestModuleState, test: TestCase): void {
    if (test.result().state === 'failed') super.printTestCase(state, test)
  }

  /** Adds the tools whose projects the command line left out, as `npm test` does. */
  private listUnusedTools(): readonly Tool[] {
    const isLeftOut = (tool: Tool): boolean =>
      (tool === 'docker' || tool === 'browser') && !this.ctx.projects.some(({ name }) => name === tool)
    return allToolNames.filter((tool) => this.facts.unusedTools.includes(tool) || isLeftOut(tool))
  }

  override onTestRunEnd(...end: Parameters<DefaultReporter['onTestRunEnd']>): void {
    clearTimeout(this.progressTimer)
    super.onTestRunEnd(...end)
    if (process.env.SCHISM_RECORD_TIMES) recordDurations(this.tookS)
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
