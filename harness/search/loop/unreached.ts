/**
 * The functions of the user's own code that no run of a hunt has reached. They mark gaps in the test, and are no
 * verdict.
 *
 * Every run measures Go, because that changes none of its steps. Measuring Node does, and could hide a violation. So
 * the hunt repeats some of its runs afterwards, only to measure them.
 */

import type { RunRecord } from '../../../results/contracts/run.ts'
import { pluralize, printableLine } from '../../../results/report/text.ts'
import type { ExecutedCodeInfo } from '../../backends/controls.ts'
import { monotonicMs } from '../../base/clock.ts'
import type { Executor } from '../../executor/executor.ts'

const MAX_LINES = 10
const MAX_REPEATED = 20
/** Repeating stops after this share of the hunt's own time. */
const REPEATING_SHARE = 0.05

export class FunctionCoverage {
  /** Whether any run has reached a function, by `FILE:LINE NAME`. */
  private readonly functions = new Map<string, boolean>()
  /** The runs with Node that are most worth repeating, the best first. */
  private candidates: { readonly run: RunRecord; readonly novelty: number }[] = []
  private repeatedRuns = 0

  /** @param novelty how many new situations the run has shown */
  add(run: RunRecord, code: ExecutedCodeInfo | undefined, novelty: number): void {
    this.merge(code)
    if (!code?.hasNode || novelty === 0) return
    this.candidates = [...this.candidates, { run, novelty }]
      .sort((a, b) => b.novelty - a.novelty)
      .slice(0, MAX_REPEATED)
  }

  /**
   * Repeats at least one run, if any had Node.
   * @param huntMs how long the hunt has taken
   * @returns the violation that one of these runs has shown, if any
   */
  async measureNode(
    executor: Pick<Executor, 'run'>,
    huntMs: number,
    signal: AbortSignal,
    printLine: (line: string) => void,
  ): Promise<string | undefined> {
    const end = monotonicMs() + REPEATING_SHARE * huntMs
    if (this.candidates.length > 0)
      printLine('the search has ended; repeating some runs, to see which functions they reach')
    for (const { run } of this.candidates) {
      const job = { kind: 'coverage', spec: run, keep: 'never', isPlanned: true } as const
      const { code, verdict } = await executor.run(job, signal)
      if (verdict.valid === false) return `seed ${run.seed}: ${verdict.anomalies[0]?.summary}`
      this.merge(code)
      this.repeatedRuns += Number(code !== undefined)
      if (monotonicMs() >= end || signal.aborted) break
    }
    return undefined
  }

  describe(): readonly string[] {
    const json = this.toJson()
    if (json === undefined) return []
    const { total, unreached, nodeRuns } = json
    const sample = nodeRuns > 0 ? `; those of Node were measured in ${pluralize(nodeRuns, 'run')}` : ''
    const more = unreached.length - MAX_LINES
    return [
      `functions: ${total - unreached.length} of ${total} reached${sample}`,
      ...unreached.slice(0, MAX_LINES).map((name) => `  not reached: ${printableLine(name, 200)}`),
      ...(more > 0 ? [`  and ${pluralize(more, 'more function')} in --json`] : []),
    ]
  }

  /** Undefined if no run has measured any function. */
  toJson() {
    const { functions, repeatedRuns: nodeRuns } = this
    const unreached = [...functions]
      .flatMap(([name, isReached]) => (isReached ? [] : [name]))
      .sort(new Intl.Collator('en', { numeric: true }).compare)
    return functions.size === 0 ? undefined : { total: functions.size, unreached, nodeRuns }
  }

  private merge(code: ExecutedCodeInfo | undefined): void {
    for (const [name, isReached] of Object.entries(code?.functions ?? {}))
      this.functions.set(name, this.functions.get(name) || isReached)
  }
}
