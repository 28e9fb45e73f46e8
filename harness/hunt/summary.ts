/** The summary of a trial, which is small enough to pass thousands between threads. */
import { type Episode, readEpisodes } from '../../checkers/shared/fault-events.ts'
import { readRunEvents } from '../../results/report/run-events.ts'
import type { RunRecord } from '../../results/run.ts'
import type { Trial } from './trial.ts'

export interface TrialSummary {
  readonly seed: number
  readonly outcome: Trial['outcome']
  readonly simulatedS: number
  readonly operations: number
  readonly workload: string
  readonly nodes: number
  /** Fault → number of episodes that took effect. */
  readonly faults: Readonly<Record<string, number>>
  /** Absent if the system does not report its leader. */
  readonly leaderChanges?: number
  /** Pair of faults, such as `kill+slow` → how often one took effect while the other was active. */
  readonly together: Readonly<Record<string, number>>
  /** The violation or the failure. */
  readonly says?: string
}

export const summarizeTrial = ({
  run,
  simulated,
  verdicts,
  outcome,
  proof,
}: Trial): TrialSummary => {
  const { history, simulatedS, problems } = simulated
  const installed = readEpisodes(history).filter(({ installedAt }) => installedAt !== undefined)
  const reasons = Object.values(verdicts).flatMap((verdict) =>
    verdict.valid === 'unknown' ? [verdict.reason] : [],
  )
  const { leaders, leaderChanges } = readRunEvents(history)
  const says = proof?.anomaly.summary ?? problems[0] ?? reasons[0]
  return {
    seed: run.seed,
    outcome,
    simulatedS,
    operations: [...history.operations()].length,
    workload: run.workload,
    nodes: run.nodes,
    faults: countsOf(installed.map(({ fault }) => fault)),
    together: countsOf(pairsOf(installed)),
    ...(leaders.length > 0 ? { leaderChanges: leaderChanges.length } : {}),
    ...(says === undefined ? {} : { says }),
  }
}

const countsOf = (names: readonly string[]): Record<string, number> => {
  const counts: Record<string, number> = {}
  for (const name of names) counts[name] = (counts[name] ?? 0) + 1
  return counts
}

/** Pairs of faults of which one took effect while the other was active. */
const pairsOf = (installed: readonly Episode[]): readonly string[] =>
  installed.flatMap((one, place) =>
    installed
      .slice(place + 1)
      .filter((other) => areTogether(one, other))
      .map((other) => [one.fault, other.fault].toSorted().join('+')),
  )

const areTogether = (one: Episode, other: Episode): boolean =>
  isDuring(one.installedAt!, other) || isDuring(other.installedAt!, one)

const isDuring = (time: number, { installedAt, healedAt }: Episode): boolean =>
  time >= installedAt! && time < (healedAt ?? Number.POSITIVE_INFINITY)

export const describeRun = ({
  workload,
  nodes,
  timeLimitS,
  concurrency,
  schedule,
}: RunRecord): string => {
  const faults = [...new Set(schedule.episodes.map(({ fault }) => fault))]
  const load = schedule.calls ? `${schedule.calls.length} operations` : `${concurrency} clients`
  return `${workload}, ${nodes} nodes, ${load}, ${timeLimitS} s, ${faults.join(', ') || 'no faults'}`
}

/** The summary of a run that has no result. */
export const summarizeLostRun = (
  { seed, workload, nodes }: RunRecord,
  says: string,
): TrialSummary => ({
  ...{ seed, workload, nodes, says, outcome: 'failed' },
  ...{ simulatedS: 0, operations: 0, faults: {}, together: {} },
})
