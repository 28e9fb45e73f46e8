/** Plays the trials of a hunt that is not simulated, and reads their stored runs. */

import { existsSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import type { Verdict } from '../../checkers/checker.ts'
import { nodeLogs } from '../../results/report/node-logs.ts'
import type { RunRecord, VerdictRecord } from '../../results/run.ts'
import { EXECUTED, executedSchedule } from '../../results/schedule.ts'
import { files, pointLatest, runFolder } from '../../results/store.ts'
import type { Catalog } from '../catalog.ts'
import { monotonicMs } from '../clock.ts'
import { EnvironmentError, LostRun, WithdrawnRun } from '../errors.ts'
import { loadHistory } from '../judge/input.ts'
import type { RunResult } from '../run/run.ts'
import { readJson } from '../schedule/read.ts'
import { Guide, listSituations } from './guide.ts'
import type { RunPlace } from './run-place.ts'
import { describeRun, summarizeTrial } from './summary.ts'
import { drawTrial, type HuntTarget, type Trial } from './trial.ts'
import { judgeReplay, type ReplayedTrial, type Violation, violationOf } from './violation.ts'
import type { PlayedTrial } from './worker.ts'

export interface ContainerPlayersOptions {
  readonly target: HuntTarget
  readonly catalog: Catalog
  readonly place: RunPlace
  /** Whether the user chose the seeds. Then each run depends on its seed alone. */
  readonly hasSeeds: boolean
  /** Folder of all runs. */
  readonly store: string
  /** Shows a line to the user. */
  readonly printLine: (line: string) => void
  /** Aborts when the user interrupts the hunt. */
  readonly signal: AbortSignal
}

/** After this many failures in a row, the next run would fail too. */
const MOST_FAILURES = 3

export class ContainerPlayers {
  /** How often `findViolation` has played a run. */
  played = 0
  private readonly guide: Guide
  /** The stored runs that have a violation, by id. */
  private readonly results = new Map<string, RunResult>()
  /** The ids of the runs that were played in search of one anomaly. */
  private readonly candidates: string[] = []
  private failures = 0

  constructor(private readonly options: ContainerPlayersOptions) {
    this.guide = new Guide(options.target, options.catalog)
  }

  /** @throws EnvironmentError if several runs in a row have failed */
  async playSeed(seed: number): Promise<PlayedTrial> {
    const { printLine, hasSeeds, target, catalog } = this.options
    const run = hasSeeds ? drawTrial(target, seed, catalog) : this.guide.planNext(seed)
    const origin = run.derivedFrom === undefined ? '' : ' (varies an earlier run)'
    printLine(`seed ${seed}: ${describeRun(run)}${origin}`)
    const begun = monotonicMs()
    const trial = await this.play(run)
    const tookS = Math.round((monotonicMs() - begun) / 1000)
    const newSituations = this.guide.learn(run, trial.simulated.situations)
    const summary = summarizeTrial(trial)
    const { outcome, says } = summary
    const why = trial.proof?.anomaly.type ?? (outcome === 'valid' ? undefined : says)
    const overhead =
      run.cluster === 'vm'
        ? ''
        : `, ${Math.max(0, tookS - run.timeLimitS)} s of them for the cluster and the checks`
    printLine(
      `seed ${seed}: ${outcome}${why === undefined ? '' : ` (${why})`}, ${newSituations.length} new situations; took ${tookS} s${overhead}`,
    )
    this.failures = outcome === 'failed' ? this.failures + 1 : 0
    if (this.failures === MOST_FAILURES)
      throw new EnvironmentError(`${MOST_FAILURES} runs in a row failed: ${says}`)
    return { summary, newSituations, violation: violationOf(trial) }
  }

  /** Plays a run once and looks for an anomaly of this type. */
  async findViolation(run: RunRecord, anomaly: string, checker?: string): Promise<ReplayedTrial> {
    this.played++
    const trial = await this.play(run).catch((error: unknown) => {
      if (error instanceof LostRun || error instanceof WithdrawnRun) return undefined
      throw error
    })
    if (trial === undefined) return 'invalid'
    // The repetitions of a campaign are no candidates.
    if (checker === undefined) this.candidates.push(trial.run.id)
    const violation = violationOf(trial, anomaly)
    const problem = trial.outcome === 'failed' ? trial.simulated.problems[0] : undefined
    this.options.printLine(
      `${describeRun(run)}: ${problem ?? (violation ? anomaly : `no ${anomaly}`)}`,
    )
    // A machine that did not get to the end of this run says nothing about it, and will not do better with the next.
    if (problem && run.cluster === 'vm' && !('processor seconds' in trial.run.environment))
      throw new EnvironmentError(problem)
    return judgeReplay(trial, anomaly, checker)
  }

  /** Makes a run known that was played earlier. */
  addResult(result: RunResult): void {
    this.results.set(result.run.id, result)
  }

  /** Removes the runs of `findViolation` from the store, and makes this one the latest. */
  removeCandidatesExcept({ run }: Violation): void {
    const { store } = this.options
    for (const id of this.candidates.splice(0))
      if (id !== run.id) rmSync(runFolder(store, id), { recursive: true, force: true })
    if (existsSync(runFolder(store, run.id))) pointLatest(store, run.id)
  }

  /** Runs at the same time. */
  get threads(): number {
    return this.options.place.width()
  }

  /** The stored run of a violation. */
  resultOf({ run }: Violation): RunResult {
    return this.results.get(run.id)!
  }

  private async play(planned: RunRecord): Promise<Trial> {
    const { place, signal } = this.options
    const result = await place.play(planned)
    // What was found before an interrupt is known; an interrupted run is not.
    signal.throwIfAborted()
    const trial = await readTrial(result)
    if (trial.outcome === 'violation') this.results.set(result.run.id, result)
    return trial
  }
}

/** Reads a stored run as if it had been simulated. */
export const readTrial = async ({ folder, run, verdict }: RunResult): Promise<Trial> => {
  const { history } = await loadHistory({ path: folder })
  const proofs = verdict.anomalies.map(({ checker, ...anomaly }) => ({ checker, anomaly }))
  const [proof] = proofs
  const lines = nodeLogs(join(folder, files.logs), run, []).flatMap((log) => log.lines)
  return {
    run,
    simulated: {
      history,
      executed: executedSchedule.parse(readJson(join(folder, EXECUTED))),
      problems: verdict.problems,
      simulatedS: 0,
      steps: 0,
      situations: listSituations(history, lines),
    },
    verdicts: verdict.checkers as Readonly<Record<string, Verdict>>,
    outcome: outcomeOf(verdict),
    proofs,
    ...(proof === undefined ? {} : { proof }),
  }
}

const outcomeOf = ({ outcome, checkers, problems }: VerdictRecord): Trial['outcome'] => {
  if (outcome === 'violation') return 'violation'
  if (problems.length > 0) return 'failed'
  const isUnknown = Object.values(checkers).some(({ valid }) => valid === 'unknown')
  return isUnknown ? 'unknown' : 'valid'
}
