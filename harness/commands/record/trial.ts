/** Reads from the run of a drafted visit which of its steps and reads work. */
import { join } from 'node:path'
import type { History } from '../../../checkers/core/history/history.ts'
import { isStepSeen } from '../../../checkers/data-types/invariants/visits/atomic.ts'
import { readView, type View, type VisitNames } from '../../../checkers/data-types/invariants/visits/orders.ts'
import { countDifferences, fitViews, formatStatus } from '../../../checkers/data-types/invariants/visits/references.ts'
import { findObservations } from '../../../checkers/shared/fault-events.ts'
import { readRunHistory } from '../../../results/formats/read.ts'
import { files } from '../../../results/store.ts'
import type { RunResult } from '../../executor/executor.ts'

export interface Trial {
  /** Why the visit does not work. Undefined if it has passed. */
  readonly problem: string | undefined
  /** Whether its steps have succeeded. */
  readonly hasRun: boolean
  /** The steps whose effect a read sees. */
  readonly seen: readonly string[]
  /** The reads that fail or vary too much, and those that see no step. */
  readonly broken: readonly string[]
  readonly blind: readonly string[]
}

/** The reads of the references, by the number of their steps. */
const listReferences = (history: History): ReadonlyMap<number, readonly View[]> => {
  const all = findObservations(history, 'reference').flatMap(({ result }) =>
    typeof result === 'string' ? [] : (result as unknown as View),
  )
  return Map.groupBy(
    all.filter(({ late }) => late === undefined),
    ({ answers }) => answers.length,
  )
}

export const readTrial = ({ verdict, folder }: RunResult, names: VisitNames): Trial => {
  const said = verdict.anomalies[0]?.summary ?? verdict.reasons[0]?.message.split('\n')[0]
  const seen = names.steps.filter((f) => isStepSeen(f, verdict.rules))
  const failure = { problem: said, hasRun: false, seen, broken: [], blind: [] }
  if (folder === undefined || verdict.outcome === 'error') return failure
  const { history } = readRunHistory(join(folder, files.history))
  const view = readView(history, names)
  const failed = view?.answers.findIndex(({ isOk }) => !isOk) ?? -1
  if (view === undefined) return failure
  if (failed >= 0) return { ...failure, problem: `${names.steps[failed]} gets ${formatStatus(view.answers[failed]!)}` }
  const references = listReferences(history)
  const compareRead = (name: string, views: readonly View[]) =>
    fitViews(
      [],
      view.reads,
      views.map((one) => ({ ...one, reads: { [name]: one.reads[name]! } })),
      [],
    )
  const isBroken = (name: string): boolean => {
    const { status = 0 } = view.reads[name]!
    const whole = references.get(names.steps.length)
    const own = whole && compareRead(name, whole)
    return (
      typeof status === 'string' ||
      status >= 500 ||
      (own !== undefined && countDifferences(own) + own.noise.disagreements.length > 0)
    )
  }
  // Only two references of the same calls tell noise from an effect.
  const isBlind = (name: string): boolean =>
    [...references.values()].every((views) => views.length < 2 || countDifferences(compareRead(name, views)) === 0)
  const isRefused = (name: string): boolean => Number(view.reads[name]!.status) >= 400 && isBlind(name)
  const reads = Object.keys(view.reads)
  const broken = reads.filter((name) => isBroken(name) || (references.size > 1 && isRefused(name)))
  const toName = (name: string): string => name.replace(/.*:/, '')
  return {
    problem: verdict.outcome === 'valid' ? undefined : said,
    hasRun: true,
    seen,
    broken: broken.map(toName),
    blind: reads.filter(isBlind).map(toName),
  }
}
