/** Plays and minimizes the runs of one target: simulated or real, on this machine or on the workers of a queue. */
import { randomUUID } from 'node:crypto'
import { availableParallelism } from 'node:os'
import { defined } from '../../results/defined.ts'
import type { RunRecord } from '../../results/run.ts'
import { monotonicMs } from '../clock.ts'
import { LostRun } from '../errors.ts'
import type { Budget } from '../judge/limits.ts'
import { createMachine, type ResolvedSystem } from '../user-systems/resolve.ts'
import { ContainerPlayers } from './container-players.ts'
import { minimizeExactly, minimizeInContainers } from './containers.ts'
import { FocusChooser } from './focus.ts'
import { type KeptRun, keepRun, type MinimizedViolation } from './keep.ts'
import { minimizeViolation } from './minimize.ts'
import { Players } from './players.ts'
import { playRunsHere, type RunPlace } from './run-place.ts'
import { shrink } from './shrink.ts'
import { describeSize, measureRun } from './size.ts'
import { summarizeLostRun } from './summary.ts'
import { drawSmallerTrials, drawTrial, type HuntTarget } from './trial.ts'
import type { ReplayedTrial, Violation } from './violation.ts'
import type { PlayedTrial } from './worker.ts'

export interface Hunter {
  /** Runs at the same time. Changes when workers come and go. */
  width(): number
  /** @throws Error on a bug; EnvironmentError if several runs in a row have failed; WithdrawnRun */
  playSeed(seed: number): Promise<PlayedTrial>
  /** Plays a run once and looks for an anomaly of this type (`judgeReplay`). */
  replay(run: RunRecord, anomaly: string, checker: string): Promise<ReplayedTrial>
  /** Minimizes a violation for at most so many ms, and stores the smallest run with its report. */
  minimize(hunted: MinimizedViolation['hunted'], first: Violation, ms: number): Promise<KeptRun>
  close(): Promise<void>
}

/** The workers of a queue. */
export interface RemotePlayers extends Pick<RunPlace, 'width' | 'play'> {
  readonly playTrial: Players['playTrial']
}

export interface HunterSettings {
  readonly found: ResolvedSystem
  readonly target: HuntTarget
  readonly printLine: (line: string) => void
  /** Folder of all runs. */
  readonly store: string
  /** Limits of each check. */
  readonly budget: Budget
  /** Findings folder to which to add minimized runs, if any. */
  readonly findings: string | undefined
  readonly jobs: number | undefined
  /** Whether each run depends on its seed alone. Otherwise earlier runs guide later ones. */
  readonly hasSeeds: boolean
  readonly remote?: RemotePlayers | undefined
  readonly signal: AbortSignal
}

export const openHunter = async (settings: HunterSettings): Promise<Hunter> => {
  const { target, found, printLine } = settings
  const hunter = target.containers ? await huntForReal(settings) : huntInSimulation(settings)
  const playSeed = (seed: number): Promise<PlayedTrial> =>
    hunter.playSeed(seed).catch((error: unknown) => {
      if (!(error instanceof LostRun)) throw error
      printLine(`seed ${seed} failed: ${error.message}`)
      const summary = summarizeLostRun(drawTrial(target, seed, found.catalog), error.message)
      return { summary, newSituations: [], violation: undefined }
    })
  return { ...hunter, playSeed }
}

/** Candidates for a smaller run take milliseconds, so this machine plays them, also if there are workers. */
const huntInSimulation = (settings: HunterSettings): Hunter => {
  const { found, target, store, budget, findings, remote, signal } = settings
  const chooser = settings.hasSeeds ? undefined : new FocusChooser()
  const huntId = randomUUID()
  const players = new Players(settings.jobs ?? availableParallelism(), signal)
  return {
    width: remote?.width ?? (() => players.threads),
    playSeed: async (seed) => {
      const played = await (remote ?? players).playTrial({
        huntId,
        target,
        seed,
        focus: chooser?.choose(seed),
      })
      chooser?.learn(played.summary, played.newSituations)
      return played
    },
    replay: (...asked) => players.replay(...asked),
    minimize: async (hunted, first, limitMs) => {
      const begun = monotonicMs()
      const minimized = await minimize(first, limitMs, players, settings)
      return keepRun(
        { hunted, ...minimized, shrinkMs: monotonicMs() - begun },
        { catalog: found.catalog, store, budget, ...defined({ findings }) },
      )
    },
    close: () => players.close(),
  }
}

/** Minimizes the run, or another one with the same anomaly. */
const minimize = async (
  first: Violation,
  limitMs: number,
  players: Players,
  { found: { catalog }, target, printLine, signal }: HunterSettings,
) => {
  // An interrupt ends the search; what was found by then is kept.
  const now = (): number => (signal.aborted ? Number.POSITIVE_INFINITY : monotonicMs())
  const findViolation = players.findViolation.bind(players)
  const smaller = drawSmallerTrials(target, first.run, catalog)
  const minimized = await minimizeViolation(first, {
    now,
    limitMs,
    shrink: (violation, until) => shrink(violation, { catalog, findViolation, now, until }),
    findNext: (until) => findViolation(smaller, first.proof.anomaly.type, () => now() >= until),
    progress: (violation) =>
      printLine(
        `seed ${violation.run.seed} violates the model (${describeSize(measureRun(violation))}); minimizing`,
      ),
  })
  printLine(`minimized to ${describeSize(measureRun(minimized.smallest))}`)
  return minimized
}

const huntForReal = async (settings: HunterSettings): Promise<Hunter> => {
  const { found, printLine, remote } = settings
  const { isMachine } = settings.target.containers!
  const { jobs: threads = isMachine ? availableParallelism() : 1 } = settings
  const machine =
    isMachine && !remote ? await createMachine(found, { progress: printLine }) : undefined
  const place = remote
    ? { ...remote, close: async () => {} }
    : playRunsHere(found, { ...settings, machine, threads })
  const all = { ...settings, catalog: found.catalog }
  const players = new ContainerPlayers({ ...all, place })
  return {
    width: place.width,
    playSeed: (seed) => players.playSeed(seed),
    replay: (...asked) => players.findViolation(...asked),
    minimize: (hunted, first, shrinkMs) => {
      printLine(`seed ${first.run.seed} violates the model; minimizing`)
      const reduce = isMachine ? minimizeExactly : minimizeInContainers
      return reduce(hunted, first, { ...all, players, shrinkMs })
    },
    close: place.close,
  }
}
