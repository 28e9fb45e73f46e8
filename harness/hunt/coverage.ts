/** Summarizes a hunt: number of runs, outcomes and coverage. */

import { faultsIn, messageKindOf } from '../run/situations.ts'
import type { HuntResult } from './hunt.ts'
import type { KeptRun } from './keep.ts'

/** Formats the totals of a hunt in one line. */
export const describeCounts = ({ trials, tookMs }: HuntResult): string => {
  const count = (wanted: string): number =>
    trials.filter(({ outcome }) => outcome === wanted).length
  const simulatedS = trials.reduce((sum, trial) => sum + trial.simulatedS, 0)
  const aMinute = (trials.length / tookMs) * 60_000
  const simulated =
    simulatedS === 0
      ? ''
      : `, ${Math.round(simulatedS)} simulated seconds (${Math.round((simulatedS * 1000) / tookMs)} times real time)`
  return (
    `${trials.length} runs (${aMinute < 10 ? aMinute.toFixed(1) : Math.round(aMinute)} a minute)${simulated}: ${count('valid')} valid, ` +
    `${count('violation')} violations, ${count('unknown')} unknown, ${count('failed')} failed`
  )
}

/** Describes the coverage of the runs. */
export const describeCoverage = (hunted: HuntResult): readonly string[] => {
  const { trials, situations, lastNew } = hunted
  const faults = sumCounts(trials.map((trial) => trial.faults))
  const pairs = sumCounts(trials.map((trial) => trial.together))
  const kinds = new Set([...situations].map(messageKindOf))
  const operations = trials.reduce((sum, trial) => sum + trial.operations, 0)
  const reported = trials.flatMap(({ leaderChanges }) => leaderChanges ?? [])
  const changes = reported.length === 0 ? 'unknown' : reported.reduce((sum, n) => sum + n, 0)
  const isSimulated = trials.some(({ simulatedS }) => simulatedS > 0)
  const more = pairs.length > PAIRS ? ` and ${pairs.length - PAIRS} more pairs` : ''
  return [
    `coverage: ${operations} operations, leader changes: ${changes}`,
    `workloads: ${formatCounts(sumCounts(trials.map(({ workload }) => ({ [workload]: 1 }))))}`,
    ...(faults.length === 0 ? [] : [`faults: ${formatCounts(faults)}`]),
    ...(pairs.length === 0
      ? []
      : [`overlapping faults: ${formatCounts(pairs.slice(0, PAIRS))}${more}`]),
    `situations: ${situations.size} (combinations of ${kinds.size} ${isSimulated ? 'message types' : 'outcomes'} and the active faults); ` +
      `last new one in run ${lastNew} of ${trials.length}`,
  ]
}

/** Maximum number of fault pairs to list. */
const PAIRS = 8

type Counts = Readonly<Record<string, number>>

/** Sums the counts by name, largest first. */
const sumCounts = (some: readonly Counts[]): readonly (readonly [string, number])[] => {
  const sums = new Map<string, number>()
  for (const counts of some)
    for (const [name, times] of Object.entries(counts))
      sums.set(name, (sums.get(name) ?? 0) + times)
  return [...sums].toSorted(([, a], [, b]) => b - a)
}

const formatCounts = (counts: readonly (readonly [string, number])[]): string =>
  counts.map(([name, times]) => `${name} ${times}`).join(', ')

/** `coverage` in the JSON document. */
const coverageDocument = ({ trials, situations, lastNew }: HuntResult): object => {
  const messages: Record<string, Set<string>> = {}
  for (const situation of situations) {
    messages[messageKindOf(situation)] ??= new Set()
    for (const fault of faultsIn(situation)) messages[messageKindOf(situation)]!.add(fault)
  }
  return {
    situations: situations.size,
    lastNew,
    faults: Object.fromEntries(sumCounts(trials.map((trial) => trial.faults))),
    together: Object.fromEntries(sumCounts(trials.map((trial) => trial.together))),
    messages: Object.fromEntries(
      Object.entries(messages).map(([kind, faults]) => [kind, [...faults].toSorted()]),
    ),
  }
}

/** The document of `--json`. */
export const toJsonDocument = (hunted: HuntResult, kept: KeptRun | undefined): object => ({
  version: 1,
  tookMs: Math.round(hunted.tookMs),
  ...(kept === undefined
    ? {}
    : { folder: kept.folder, hunt: kept.record, results: [kept.verdict] }),
  ...(kept?.finding === undefined ? {} : { finding: kept.finding }),
  ...(kept?.repeated === undefined ? {} : { repeated: kept.repeated }),
  coverage: coverageDocument(hunted),
  trials: hunted.trials,
})
