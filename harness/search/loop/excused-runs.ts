/**
 * Keeps the logs of the runs of a search in which a failure was excused. Most runs stay in memory, so the first one
 * with each excuse is executed again, with files.
 */
import { type ExcuseName, isForFailure } from '../../../checkers/core/excuses.ts'
import type { RunRecord } from '../../../results/contracts/run.ts'
import { shortenPath } from '../../../results/replay-command.ts'
import type { Executor, RunResult } from '../../executor/executor.ts'

export class ExcusedRuns {
  private readonly kept = new Set<ExcuseName>()

  constructor(private readonly context: { readonly executor: Pick<Executor, 'run'>; readonly signal: AbortSignal }) {}

  /** Returns the result, in which each new excuse names the folder with the logs. */
  async keep(run: RunRecord, result: RunResult): Promise<RunResult> {
    const { executor, signal } = this.context
    const { excuses = [], outcome } = result.verdict
    const fresh = excuses.filter((one) => isForFailure(one) && !this.kept.has(one.name))
    if (fresh.length === 0 || outcome !== 'valid') return result
    for (const { name } of fresh) this.kept.add(name)
    const { folder } = result.folder
      ? result
      : await executor.run({ kind: 'replay', spec: run, isPlanned: true, keep: 'always' }, signal)
    if (folder === undefined) return result
    const named = excuses.map((one) => (fresh.includes(one) ? { ...one, run: shortenPath(folder) } : one))
    return { ...result, verdict: { ...result.verdict, excuses: named } }
  }
}
