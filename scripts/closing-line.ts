/**
 * A Vitest reporter that ends a test run with a one-line summary. In CI, it also fails the run if a test was skipped,
 * because CI provides everything that the tests need.
 */
import { writeFileSync } from 'node:fs'
import type { Reporter, TestModule } from 'vitest/node'

export default class ClosingLine implements Reporter {
  onTestRunEnd(modules: readonly TestModule[], unhandled: readonly unknown[]): void {
    const counts = { passed: 0, failed: 0, skipped: 0, pending: 0 }
    for (const module of modules)
      for (const test of module.children.allTests()) counts[test.result().state]++
    const broken = modules.filter((module) => module.errors().length > 0).length
    const failed = counts.failed + counts.pending + broken
    console.log(`${counts.passed} passed, ${failed} failed, ${counts.skipped} skipped`)
    // Lists the failed files for .ci/run. The list is empty if there were unhandled errors, or skipped tests in a passing
    // file.
    const list = process.env.SCHISM_FAILED_FILES
    const hasSkipped = modules.some(
      (module) => module.ok() && [...module.children.allTests('skipped')].length > 0,
    )
    const files = unhandled.length > 0 || hasSkipped ? [] : modules.filter((module) => !module.ok())
    if (list) writeFileSync(list, files.map(({ moduleId }) => `${moduleId}\n`).join(''))
    if (process.env.CI !== 'true' || counts.skipped === 0) return
    console.error('CI skips no test')
    process.exitCode = 1
  }
}
