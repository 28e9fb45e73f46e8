/**
 * What a hunt remembers, in `results/runs/hunts/`. On virtual time, the next hunt of the same build continues where
 * this one has stopped (`run-log.ts`). For any other build, the old results only set the order (`order.ts`) and the
 * seeds.
 *
 * Nothing is remembered from the first run on that shows a problem. So the next hunt meets that problem again.
 */

import { existsSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { type ChooserState, type HuntOrder, huntOrder } from '../../../results/contracts/hunt-memory.ts'
import { withMigration } from '../../../results/contracts/migrations.ts'
import { isSuspicious } from '../../../results/contracts/outcome.ts'
import { omitUndefined } from '../../../results/defined.ts'
import { readRegularFile } from '../../../results/regular-file.ts'
import { pluralize } from '../../../results/report/text.ts'
import { claimFolder, storeFolders, writeAtomically } from '../../../results/store.ts'
import { isQuick } from '../../backends/index.ts'
import type { Catalog } from '../../base/catalog.ts'
import { monotonicMs } from '../../base/clock.ts'
import { computeDigest } from '../../base/digest.ts'
import { collectErrorMessages } from '../../base/errors.ts'
import type { RunResult } from '../../executor/executor.ts'
import { toBranchJob } from '../../executor/job.ts'
import { identifyBuild } from '../../executor/queue/inputs.ts'
import type { Hunt } from '../hunt/draw.ts'
import type { ChosenRun } from '../hunt/scheduler.ts'
import { type ChooserOptions, createChooser } from '../hunt/strategies.ts'
import type { RunChooser, SearchOptions } from '../loop/search.ts'
import { choosePolicy } from '../policy/choose.ts'
import { orderByAge, restrictToShard, type Shard } from './order.ts'
import { type EarlierRun, RunLog } from './run-log.ts'

export interface MemoryOptions extends Pick<SearchOptions, 'executor' | 'printLine' | 'signal'> {
  readonly hunt: Hunt
  readonly catalog: Catalog
  readonly store: string
  readonly choosing: ChooserOptions
  readonly shard?: Shard | undefined
  /** Identifies the known findings, on which the results depend. */
  readonly excuses: string
  readonly warn: (line: string) => void
}

/** A longer log would take minutes to read, so the hunt then begins again with another seed. */
const MAX_LOG = { entries: 10_000, bytes: 200e6 }
const MAX_CASES = 100_000
const SAVE_MS = 1000

const showsProblem = ({ verdict: { outcome, reasons } }: RunResult): boolean =>
  outcome === 'unknown' ? reasons.some(isSuspicious) : outcome !== 'valid'

export class HuntMemory {
  earlier: readonly EarlierRun[] = []
  /** As in the result of a run. */
  build: string | undefined
  /** Those of the runs that have identified the build. */
  readonly costs: RunResult['cost'][] = []
  private readonly folder: string
  private readonly name: string
  private order: HuntOrder
  private log: RunLog | undefined
  private inner!: RunChooser
  /** The state of the chooser, and what it was at the start. */
  private state!: ChooserState
  private firstState!: ChooserState
  /** Whether each build gets the same sample, so that a search which can end gives the same result each time. */
  private keepsSeed = false
  private hasStopped = false
  private savedAt = 0

  constructor(private readonly options: MemoryOptions) {
    const { abilities: _, variables: __, userSystem: ___, ...settings } = options.hunt
    this.folder = join(options.store, storeFolders.hunts)
    // Level 0 puts the runs in another order, so it cannot continue the log of another hunt.
    const digest = computeDigest(JSON.stringify(settings) + (options.choosing.level === 0 ? '0' : ''))
    this.name = `${settings.system.replaceAll(/\W+/g, '-')}-${digest.slice(0, 8)}`
    this.order = { version: 1, name: this.name, state: { nextSeed: 1 }, generation: 0, tried: {} }
  }

  /** Returns the chooser of the hunt. It never throws because of the remembered files. */
  async open(): Promise<RunChooser> {
    const { hunt, catalog } = this.options
    this.write(() => claimFolder(this.folder))
    const requireOwn = withMigration('huntOrder', huntOrder).refine(({ name }) => name === this.name)
    this.order = this.read('json', (path) => requireOwn.parse(JSON.parse(`${readRegularFile(path)}`))) ?? this.order
    const hasSamples = this.createChooser(this.order).next().isSmall === true
    this.keepsSeed = hasSamples && choosePolicy(hunt, catalog).canEnd
    if (!hasSamples) this.begin(this.order)
    else if (!(await this.resume())) await this.beginLog()
    this.write(() => this.log?.keep())
    const pending = [...(this.log?.pending ?? [])]
    return {
      ...this.inner,
      next: () => this.follow(...(pending.shift() ?? this.planNext())),
      hasEnded: () => pending.length === 0 && this.inner.hasEnded?.() === true,
    }
  }

  /** @param hasEnded whether nothing was left to try. The next hunt then samples other calls */
  close(hasEnded: boolean): void {
    this.write(() => this.log?.reclaim())
    this.log?.close()
    if (hasEnded && !this.hasStopped) {
      this.firstState = { nextSeed: this.state.nextSeed }
      this.write(() => rmSync(this.locate('runs'), { force: true }))
    }
    this.save()
  }

  /** Returns whether there was a log of this build. */
  private async resume(): Promise<boolean> {
    const log = this.read('runs', (path) => new RunLog(path))
    if (log === undefined) return false
    const latest = this.order
    if (log.entries > MAX_LOG.entries || log.bytes > MAX_LOG.bytes) {
      latest.state.nextSeed += log.entries
      return false
    }
    const { order, startDate, build } = log.header
    if ((await this.identify(order, startDate)).build !== build) {
      this.options.printLine(
        'the build or the findings have changed: new requests come first, then those tried longest ago',
      )
      return false
    }
    const earlier = this.read('runs', () => log.replay(this.begin(order, startDate)))
    if (earlier === undefined) this.order = latest
    else this.options.printLine(`continuing after ${pluralize(earlier.length, 'run')} of earlier hunts of this build`)
    this.earlier = earlier ?? []
    this.log = earlier && log
    return earlier !== undefined
  }

  private async beginLog(): Promise<void> {
    const order = { ...this.order, generation: this.order.generation + 1 }
    const { build, startDate } = await this.identify(order)
    this.begin(order, startDate)
    if (build === undefined) return
    this.log = RunLog.create(this.locate('runs'), { build, order, ...omitUndefined({ startDate }) })
  }

  /** Executes the first sample, which the hunt then repeats from its snapshots. */
  private async identify(order: HuntOrder, startDate?: string) {
    const { executor, signal, hunt, shard, excuses } = this.options
    const { run } = this.createChooser(order, startDate).next()
    const { build, cost, recording } = await executor.run({ ...toBranchJob(run, true), identifiesBuild: true }, signal)
    this.costs.push(cost)
    this.build = build
    // The recording also reveals most changes in files that the digest of the build does not know.
    const settings = JSON.stringify([identifyBuild(), hunt, shard, excuses, recording])
    return { build: build && computeDigest(build, settings), startDate: run.startDate }
  }

  private begin(order: HuntOrder, startDate?: string): RunChooser {
    this.order = structuredClone(order)
    this.firstState = structuredClone(order.state)
    this.state = structuredClone(order.state)
    this.inner = this.createChooser(this.order, startDate, this.state)
    return this.inner
  }

  /** @param startDate keeps the recorded times true on a later day */
  private createChooser(order: HuntOrder, startDate?: string, state = structuredClone(order.state)): RunChooser {
    const { hunt, catalog, choosing, shard } = this.options
    const options = { ...choosing, ...restrictToShard(shard, orderByAge(order)) }
    return createChooser({ ...hunt, ...omitUndefined({ startDate }) }, state, catalog, options)
  }

  private planNext(): [number, ChosenRun] {
    const chosen = this.inner.next()
    let nth = 0
    this.write(() => {
      nth = this.log?.addPlanned(chosen) ?? 0
    })
    return [nth, chosen]
  }

  private follow(nth: number, chosen: ChosenRun): ChosenRun {
    const learn = (result: RunResult) => {
      if (showsProblem(result) || result.isDoubted) this.stop()
      this.write(() => this.log?.addResult(nth, chosen, result))
      void chosen.learn?.(result)
      if (monotonicMs() - this.savedAt > SAVE_MS || !(chosen.isSmall || isQuick(chosen.run.backend))) this.save()
    }
    return { ...chosen, learn }
  }

  private stop(): void {
    this.state = this.firstState
    this.save()
    this.write(() => this.log?.reclaim())
    this.hasStopped = true
    this.log?.close()
  }

  private save(): void {
    const newest = Object.entries(this.order.tried).toSorted(([, a], [, b]) => b - a)
    const tried = Object.fromEntries(newest.slice(0, MAX_CASES))
    const state = this.keepsSeed ? this.firstState : this.state
    this.write(() => writeAtomically(this.folder, `${this.name}.json`, JSON.stringify({ ...this.order, state, tried })))
    this.savedAt = monotonicMs()
  }

  private locate(ending: string): string {
    return join(this.folder, `${this.name}.${ending}`)
  }

  private read<T>(ending: string, parse: (path: string) => T): T | undefined {
    const path = this.locate(ending)
    try {
      return existsSync(path) ? parse(path) : undefined
    } catch {
      this.options.warn(`${path}: ignored, because it is damaged or belongs to another hunt`)
      return undefined
    }
  }

  /** A full disk must not end the hunt. */
  private write(work: () => void): void {
    const [failure] = this.hasStopped ? [] : collectErrorMessages(work)
    if (failure === undefined) return
    this.hasStopped = true
    this.options.warn(`this hunt remembers no further runs: ${failure}`)
  }
}
