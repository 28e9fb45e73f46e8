/**
 * The way of one run through the tree of `journal.ts`. It gives remembered replies where it can, and otherwise brings a
 * supervisor to the run's place: from a snapshot, or from the start. The same repetition leads past a dead end
 * (`supervisor/probes/spin.c`). Each repeated batch must end with the digest that it had before.
 */
import { EnvironmentError, messageOf } from '../../base/errors.ts'
import type { RunCost } from '../controls.ts'
import { Journal } from './journal.ts'
import { type EventFields, encodeMessage } from './protocol.ts'
import { SnapshottingSupervisor } from './saving-supervisor.ts'
import { type SnapshotObstacle, toSnapshotFailure, UNREPEATABLE_START } from './snapshot-obstacles.ts'
import { SnapshotPolicy } from './snapshot-places.ts'
import { type InitialStep, type RunStepResult, Step } from './steps.ts'
import type { Reply } from './supervisor-process.ts'

/** After this many, the runs of a seed do without snapshots. */
const MAX_FAILURES = 3
/** About what the objects of a step or a message take. */
const OBJECT_BYTES = 400

/** How this run has made a step. The tree keeps no function, because that would keep the whole run in memory. */
type Action = Buffer | (() => void) | undefined

const toRequest = (commands: Buffer, limit: number): Buffer =>
  Buffer.concat([commands, ...encodeMessage('run', { limit })])

const readDone = (reply: Reply): RunStepResult => {
  const { time, values } = reply.at(-1)!
  return { time, ...(values as EventFields<'done'>) }
}

const measure = (value: unknown): number => (typeof value === 'string' || Buffer.isBuffer(value) ? value.length : 0)

const measureReply = (reply: Reply): number =>
  reply
    .flatMap(({ values }) => Object.values(values))
    .reduce<number>((sum, value) => sum + measure(value), reply.length * OBJECT_BYTES)

class Divergence extends Error {}

/** How often the supervisor tries to sample a thread at one step. */
const MAX_SAMPLINGS = 3

export class Timeline {
  private readonly journal: Journal
  private readonly isShared: boolean
  private readonly start: InitialStep
  private readonly run: number
  private readonly path: Step[]
  private readonly actions: Action[] = [undefined]
  private supervisor: SnapshottingSupervisor | undefined
  /** Whether `supervisor` is in the state of the last step. */
  private isLive = false
  private catchingUp: Promise<void> | undefined
  private deadEnds = ''
  /** The steps at which the supervisor could not sample a busy thread, once for each attempt. */
  private readonly failedSamples: number[] = []
  private readonly starts = { boots: 0, restores: 0 }
  private ownObstacle: SnapshotObstacle | undefined
  /** The system calls of a start that an earlier run has had too. */
  private sharedCalls = 0
  private hasRemembered = false
  private avoidsSnapshots = false
  private closing: Promise<void> | undefined

  /** @param shared the journal of earlier runs. Without one, the run has a supervisor of its own from the start. */
  constructor(
    private readonly executable: string,
    private readonly argv: readonly string[],
    shared: Journal | undefined,
  ) {
    this.journal = shared ?? new Journal()
    const { start, run } = this.journal.beginRun([executable, ...argv].join(' '))
    this.isShared = shared !== undefined && !start.isUnreliable
    this.start = start
    this.run = run
    this.path = [start]
  }

  /** The supervisor's ID on this host. In a shared run, only a use of files may ask for it. */
  get pid(): number {
    return this.supervisor!.pid
  }

  /** Tells that the cluster is set up. */
  markReady(): void {
    if (this.last.isReady) this.sharedCalls = this.calls
    this.last.isReady = true
  }

  /** Tells that many runs will part here, and saves the state if a supervisor has it. */
  async markBranchPoint(): Promise<void> {
    this.markReady()
    this.last.isBranchPoint = true
    if (this.isLive && this.maySave) await this.save()
  }

  get cost(): RunCost {
    return { systemCalls: this.calls - this.sharedCalls, ...this.starts }
  }

  /** Why this run could not save its start, or has had to repeat it. */
  get obstacle(): SnapshotObstacle | undefined {
    return this.ownObstacle ?? (this.starts.boots > 0 ? this.start.obstacle : undefined)
  }

  /** Sends the commands and a `run`. @throws EnvironmentError if the supervisor fails, or cannot get here again */
  async runBatch(commands: Buffer, limit: number): Promise<Reply> {
    const key = this.isShared ? commands.toString('latin1') : ''
    const request = toRequest(commands, limit)
    await this.catchingUp
    const known = this.isShared && !this.isLive ? this.last.findBatch(key, limit) : undefined
    if (known !== undefined) {
      this.hasRemembered = true
      this.deadEnds = known.deadEnds
      this.enter(known, request)
      return known.batch!.reply
    }
    const reply = await this.execute(request)
    const step = new Step()
    step.batch = { limit, done: readDone(reply), reply: this.isShared ? reply : [] }
    step.deadEnds = this.deadEnds
    if (this.isShared) this.remember(key, step, measureReply(reply))
    this.enter(step, request)
    return reply
  }

  /** Runs the change when a supervisor is at this place, which may be now, later, several times or never. */
  changeFiles(name: string, change: () => void): void {
    if (this.isLive) change()
    this.enter(this.findUse(`change ${name}`), change)
  }

  /** Passes what `read` returns at this place to `use`. Returns a promise if that has to wait for a supervisor. */
  readFiles<T>(name: string, read: () => T, use: (value: T) => void): Promise<void> | undefined {
    if (this.isLive && !this.isShared) return void use(read())
    const step = this.findUse(`read ${name}`)
    const fill = (): void => {
      if (step.read !== undefined) return
      step.read = { value: read() }
      this.journal.noteBytes(step, measure(step.read.value))
    }
    if (this.isLive) fill()
    this.enter(step, fill)
    const finish = (): void => use(step.read!.value as T)
    return step.read === undefined ? this.goLive().then(finish) : void finish()
  }

  /** Saves the present state, so that a later run can start here. Returns why it cannot, or undefined. */
  async save(): Promise<string | undefined> {
    await this.goLive()
    const { counts } = this.journal
    const before = counts.snapshots
    try {
      return (await this.takeSnapshot(this.last))?.cause
    } catch (error) {
      await this.recover(error)
      return messageOf(error)
    } finally {
      counts.requested += counts.snapshots - before
    }
  }

  /** Sends commands that are no part of the run. A later batch finds the state from before them. */
  async runAside(commands: Buffer): Promise<Reply> {
    const reply = await this.execute(toRequest(commands, 0))
    this.isLive = false
    return reply
  }

  /** Ends the run, also in the middle of a batch. Returns what the supervisor has printed. */
  async close(): Promise<string> {
    const { supervisor } = this
    this.isLive = false
    this.closing ??= this.isShared ? this.journal.endRun(supervisor) : Promise.resolve(supervisor?.close())
    await this.closing
    return supervisor?.errors ?? ''
  }

  private get maySave(): boolean {
    return this.isShared && !this.avoidsSnapshots && this.start.failures < MAX_FAILURES
  }

  private get calls(): number {
    return this.path.findLast(({ batch }) => batch !== undefined)?.batch?.done.steps ?? 0
  }

  private get last(): Step {
    return this.path.at(-1)!
  }

  private remember(key: string, step: Step, bytes: number): Step {
    this.journal.noteBytes(step, OBJECT_BYTES + key.length + bytes)
    return this.last.add(key, step)
  }

  /** No batch has a key that starts with a zero byte. */
  private findUse(name: string): Step {
    if (!this.isShared) return new Step()
    return this.last.next.get(`\0${name}`)?.[0] ?? this.remember(`\0${name}`, new Step(), 0)
  }

  private enter(step: Step, action: Action): void {
    step.lastRun = this.run
    this.path.push(step)
    this.actions.push(action)
  }

  private async execute(request: Buffer): Promise<Reply> {
    for (;;) {
      if (!this.isLive) await this.goLive()
      try {
        const [reply] = await this.supervisor!.exchange([request])
        if (!(await this.meetsDeadEnd(reply!))) return reply!
      } catch (error) {
        await this.recover(error)
      }
    }
  }

  private async meetsDeadEnd(reply: Reply): Promise<boolean> {
    const { name, values } = reply.at(-1)!
    if (name !== 'dead_end') return false
    const { step, address } = values as EventFields<'dead_end'>
    if (address === 0) this.failedSamples.push(step)
    // Without an address there is nothing to avoid, so the snapshots of this run stay useful to the others. But a
    // thread that can never be sampled would repeat the run for ever.
    if (address === 0 && this.failedSamples.filter((one) => one === step).length < MAX_SAMPLINGS)
      this.journal.counts.retries++
    else this.deadEnds += encodeMessage('avoid_dead_end', values).join('')
    await this.dropSupervisor()
    return true
  }

  private async dropSupervisor(): Promise<void> {
    const { supervisor } = this
    this.isLive = false
    // If the run ends meanwhile, the journal must not keep this one.
    this.supervisor = undefined
    await supervisor?.close()
  }

  /** Returns if a snapshot may be to blame for the error. The run then goes on from a replay of its beginning. */
  private async recover(error: unknown): Promise<void> {
    if (this.closing !== undefined) throw error
    if (this.supervisor?.hasTriedSnapshots) {
      this.journal.noteProblem(messageOf(error))
      this.ownObstacle = toSnapshotFailure(messageOf(error))
      this.journal.counts.failures++
      if (++this.start.failures >= MAX_FAILURES) this.start.obstacle = this.ownObstacle
      this.avoidsSnapshots = true
      return this.dropSupervisor()
    }
    if (!(error instanceof Divergence)) throw error
    this.start.isUnreliable = true
    this.start.obstacle = UNREPEATABLE_START
    this.journal.hasMisled = this.hasRemembered
    const spins = this.deadEnds === '' ? '' : 'a thread spins without a system call, and '
    throw new EnvironmentError(`${spins}the run did not repeat exactly up to there`, 'abandoned')
  }

  private goLive(): Promise<void> {
    const keepTrying = async (): Promise<void> => {
      while (!this.isLive) await this.catchUp().catch((error) => this.recover(error))
    }
    this.catchingUp ??= keepTrying().finally(() => {
      this.catchingUp = undefined
    })
    return this.catchingUp
  }

  private requireOpen(): void {
    if (this.closing !== undefined) throw new EnvironmentError('the run has ended')
  }

  /** Returns the index of the step whose state the supervisor has then. */
  private async prepareSupervisor(): Promise<number> {
    const findBase = (one: SnapshottingSupervisor): number =>
      one.deadEnds === this.deadEnds && !this.avoidsSnapshots ? this.path.findLastIndex((step) => one.has(step)) : -1
    this.requireOpen()
    this.supervisor ??= this.journal.takeSupervisor(findBase)
    const base = this.supervisor === undefined ? -1 : findBase(this.supervisor)
    if (base > 0) {
      const problem = await this.supervisor!.restore(this.path[base]!)
      if (problem === undefined) {
        this.journal.counts.restores++
        this.starts.restores++
        return base
      }
      this.journal.noteProblem(problem.cause)
      this.ownObstacle = problem
    }
    if (this.supervisor !== undefined) await this.dropSupervisor()
    this.requireOpen()
    this.supervisor = new SnapshottingSupervisor(this.executable, this.argv, this.deadEnds)
    this.starts.boots++
    return 0
  }

  /** Ends early at a dead end. Uses of files may join the path meanwhile. */
  private async catchUp(): Promise<void> {
    const base = await this.prepareSupervisor()
    const places = new SnapshotPolicy(this.path, base)
    for (let index = base + 1, first = index; index < this.path.length; index++) {
      const action = this.actions[index]
      if (typeof action === 'function') action()
      else {
        const saves = this.maySave && places.passes(index, this.supervisor!.snapshotBytes)
        if (!saves && Buffer.isBuffer(this.actions[index + 1])) continue
        if (!(await this.repeat(first, index + 1))) return
        if (saves && (await this.takeSnapshot(this.path[index]!)) === undefined) places.noteSaved()
      }
      first = index + 1
    }
    this.isLive = true
  }

  /** Sends the batches of a stretch of the path at once. Returns false at a dead end. */
  private async repeat(start: number, end: number): Promise<boolean> {
    const replies = await this.supervisor!.exchange(this.actions.slice(start, end) as Buffer[])
    if (await this.meetsDeadEnd(replies.at(-1)!)) return false
    for (const [index, reply] of replies.entries()) {
      const [{ digest, time }, expected] = [readDone(reply), this.path[start + index]!.batch!.done]
      if (digest !== expected.digest || time !== expected.time)
        throw new Divergence(`the run did not repeat exactly at ${expected.time / 1e9} s`)
    }
    return true
  }

  private async takeSnapshot(step: Step): Promise<SnapshotObstacle | undefined> {
    if (this.supervisor!.has(step)) return undefined
    const problem = await this.supervisor!.save(step)
    if (problem === undefined) this.journal.counts.snapshots++
    else this.journal.noteProblem(problem.cause)
    if (problem !== undefined && step.isBranchPoint) this.ownObstacle = problem
    this.start.obstacle = this.supervisor!.hasSnapshots ? undefined : problem
    this.journal.counts.bytes = this.supervisor!.bytes
    step.isRefused = problem !== undefined
    return problem
  }
}
