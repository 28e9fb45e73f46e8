/** Installs the projects of the benchmark into a temporary folder, and executes schism there. */

import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { execa } from 'execa'
import { codeOf } from '../../checkers/core/js-values.ts'
import { pathInPackage } from '../../harness/base/version.ts'
import type { StrategyAccount } from '../../harness/search/hunt/scheduler.ts'
import type { RunSummary } from '../../harness/search/loop/coverage.ts'
import type { LevelCoverage, UnitCoverage } from '../../harness/search/loop/levels.ts'
import type { FindingStatus } from '../../results/contracts/finding.ts'
import { files, listRuns } from '../../results/store.ts'
import type { Command, Finding, Project } from './bug.ts'
import { ProcessorTime } from './processor-time.ts'

const POLL_MS = 200
const LASTING_POLLS = 8
/** An interrupted command is killed after this time. */
const CLEAN_UP_MS = 120_000

/** A violation that a command has stored. */
export interface Sighting extends Finding {
  /** The processor time that the command had used by then. */
  readonly atS: number
  /** Whether the command has removed it again. It then finds no bug, but still fails a control. */
  readonly isWithdrawn?: boolean
}

/** What `--json` prints, as far as the benchmarks read it. */
export interface HuntDocument {
  /** The file of a hunt's finding, or what a replay has found out about it. */
  readonly finding?: string | FindingStatus
  readonly trials: readonly RunSummary[]
  readonly coverage: {
    readonly hasEnded: boolean
    readonly faults: Readonly<Record<string, number>>
    readonly systematic?: readonly UnitCoverage[]
    readonly strategies: readonly StrategyAccount[]
    readonly probesMs: number
    readonly levels?: readonly LevelCoverage[]
  }
}

export interface Execution {
  /** The folder of its runs. */
  readonly store: string
  readonly outcome: string
  readonly exitCode?: number | undefined
  readonly runs: number
  readonly validRuns: number
  /** The strategies of a hunt whose runs had a violation. */
  readonly finders: readonly string[]
  readonly sightings: readonly Sighting[]
  readonly usedS: number
  /** What a hunt has printed as JSON. */
  readonly document?: HuntDocument
}

/** `run.json` also names the faults that were only planned. */
const listInjectedFaults = (folder: string): readonly string[] =>
  readFileSync(join(folder, files.history), 'utf8')
    .split('\n')
    .filter((line) => line.includes('"nemesis"'))
    .map((line) => JSON.parse(line))
    .flatMap(({ type, f, value }) => (type === 'ok' && value?.phase === 'injected' ? f : []))

/** Returns a function that lists the violations in a store. A verdict can change: a later run may confirm a doubt. */
const watchStore = (store: string) => {
  const seen = new Map<string, { readonly changedMs: number; readonly sighting: Sighting | false }>()
  return (nowS: number): readonly Sighting[] => {
    for (const { folder } of listRuns(store)) {
      const changedMs = statSync(join(folder, files.verdict), { throwIfNoEntry: false })?.mtimeMs
      const before = seen.get(folder)
      if (changedMs === undefined || changedMs === before?.changedMs) continue
      const read = (name: string) => JSON.parse(readFileSync(join(folder, name), 'utf8'))
      try {
        const { outcome, anomalies } = read(files.verdict)
        const sight = () => ({ ...read(files.run), faults: listInjectedFaults(folder), anomalies, atS: nowS })
        const sighting = outcome === 'violation' && (before?.sighting || sight())
        seen.set(folder, { changedMs, sighting })
      } catch (error) {
        // A hunt removes runs, one file after the other.
        if (codeOf(error) !== 'ENOENT') throw error
      }
    }
    return [...seen]
      .flatMap(([folder, { sighting }]) => (sighting ? { ...sighting, isWithdrawn: !existsSync(folder) } : []))
      .toSorted((a, b) => a.atS - b.atS)
  }
}

export class Workbench {
  readonly folder = mkdtempSync(join(tmpdir(), 'schism-bench-'))
  private readonly installed = new Map<Project, Promise<string>>()

  /**
   * @param checkout the built schism to measure
   * @param signal interrupts all commands; `execute` then throws
   */
  constructor(
    private readonly checkout: string,
    private readonly signal: AbortSignal,
  ) {
    mkdirSync(join(this.folder, 'node_modules'))
    symlinkSync(resolve(checkout), join(this.folder, 'node_modules/schism'))
  }

  /**
   * Executes a command, and interrupts it as soon as `isEnough` returns true. Its runs stay until `remove`.
   * @throws if it prints no result
   */
  async execute(
    { argv, project, env = {} }: Command,
    isEnough: (sightings: readonly Sighting[], usedS: number) => boolean = () => false,
  ): Promise<Execution> {
    const cwd = project ? await this.install(project) : this.folder
    const store = mkdtempSync(join(this.folder, 'runs-'))
    const time = new ProcessorTime()
    const schism = [process.execPath, resolve(this.checkout, 'bin/schism.mjs')]
    const [file, ...words] = time.wrap([...schism, ...argv, '--store', store, '--json'])
    // In a session of its own, it gets Ctrl-C only from here. A second one would keep it from cleaning up.
    const child = execa(file!, words, { cwd, env, reject: false, detached: true })
    const listSightings = watchStore(store)
    const isOver = () => this.signal.aborted || isEnough(listSightings(time.seconds), time.seconds)
    const ended = child.then(() => true)
    let usedS: number
    try {
      // A hunt removes the violation of a branch at once, and stores that of its replay. Only the second one counts.
      for (let polls = 0; polls < LASTING_POLLS && !(await Promise.race([ended, delay(POLL_MS, false)]));)
        polls = isOver() ? polls + 1 : 0
      usedS = time.seconds
    } finally {
      child.kill('SIGINT')
      await Promise.race([ended, delay(CLEAN_UP_MS, false, { ref: false })])
      await time.remove()
    }
    const { stdout, stderr, exitCode } = await child
    this.signal.throwIfAborted()
    // A hunt prints its trials, and a test its results.
    const document = JSON.parse(stdout || '{}')
    const { results, trials = results ?? [], outcome = results?.[0]?.outcome } = document
    if (outcome === undefined) throw new Error(stderr.trim().split('\n').at(-1))
    const validRuns = trials.filter((trial: { outcome: string }) => trial.outcome === 'valid').length
    const violations: { strategy?: string }[] = trials.filter(
      (trial: { outcome: string }) => trial.outcome === 'violation',
    )
    const finders = [...new Set(violations.flatMap(({ strategy }) => strategy ?? []))]
    const sightings = listSightings(usedS)
    return { store, finders, outcome, exitCode, runs: trials.length, validRuns, sightings, usedS, document }
  }

  remove(): void {
    rmSync(this.folder, { recursive: true, force: true })
  }

  /** Returns the folder of the project. */
  install(project: Project): Promise<string> {
    return this.installed.getOrInsertComputed(project, () => {
      const folder = join(this.folder, project.name)
      cpSync(pathInPackage(project.source), folder, { recursive: true })
      return project.install(folder).then(() => folder)
    })
  }
}

/** Passes a workbench for this checkout to `work`, and removes it afterwards. Ctrl-C ends it with exit code 130. */
export const withWorkbench = async (work: (workbench: Workbench) => Promise<void>): Promise<void> => {
  const interruption = new AbortController()
  process.on('SIGINT', () => interruption.abort())
  const workbench = new Workbench(pathInPackage('.'), interruption.signal)
  try {
    await work(workbench)
  } catch (error) {
    if (!interruption.signal.aborted) throw error
    process.exitCode = 130
  } finally {
    workbench.remove()
  }
}
