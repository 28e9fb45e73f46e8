/**
 * One simulated node: a program that can be started, killed, paused and restarted. Timers and received messages belong
 * to one run of the program. A pause defers them until the node resumes, and a kill discards them.
 */
import { UsageError } from '../../base/errors.ts'
import type { Skew } from '../../plugin/capabilities/clocks.ts'
import type { Body, Message, Program, StartProgram, World } from '../../plugin/program.ts'
import type { Random } from '../../plugin/random.ts'
import type { SimulatedAssertions } from '../shared/assertions/simulated.ts'
import type { MessageLog } from '../shared/message-log.ts'
import type { MessageEventSource } from '../shared/message-watch.ts'
import { ignoredAssertions } from '../shared/node/assertions.ts'
import { SimDisk } from '../shared/simulated/disk.ts'
import type { Scheduler } from '../shared/simulated/scheduler.ts'
import { sumSkewsMs } from '../shared/simulated/skews.ts'

export interface NodeContext {
  readonly scheduler: Scheduler
  readonly nodes: readonly string[]
  readonly random: Random
  readonly log?: MessageLog | undefined
  /** Absent if the run has turned assertions off. */
  readonly assertions?: SimulatedAssertions | undefined
  readonly watch?: MessageEventSource
  send(message: Message): void
  printed(node: string, text: string): void
  /** The program threw an error, which is a bug. */
  failed(node: string, error: unknown): void
}

/** The beginning of virtual time, in ms since 1970. */
const EPOCH_MS = Date.UTC(2026, 0, 1)

/** How long a sync takes. */
const SYNC_NS = { from: 200_000, to: 4_000_000 }

/** An fsync in progress. `at` is the time at which it completes. */
interface Sync {
  at: number
  step: ReturnType<Scheduler['at']>
  readonly end: () => void
}

export class SimNode {
  readonly disk: SimDisk
  /** The active clock skews by kind, each with the time at which it was set. */
  readonly skews = new Map<Skew['kind'], { readonly skew: Skew; readonly since: number }>()
  state: 'running' | 'paused' | 'gone' = 'gone'
  /** How often the program has been started. This number also serves as its process id. */
  run = 0
  /** A stand-in for CPU time: 1 ns per callback. */
  work = 0
  isStalled = false
  /** If set, the program crashes at its next sync that has data to write. */
  diskError: 'EIO' | 'ENOSPC' | undefined
  /** The syncs that a fault of the disk has affected. */
  readonly affected = { refused: 0, slowed: 0 }
  private slow = 1
  private readonly syncs = new Set<Sync>()
  private program: Program | undefined
  /** Callbacks that were due while the node was paused, or its disk stalled. */
  private waiting: (() => void)[] = []
  private stalled: (() => void)[] = []

  constructor(
    readonly name: string,
    private readonly start: StartProgram,
    private readonly context: NodeContext,
  ) {
    const { log } = context
    this.disk = new SimDisk(log && ((text) => log.addEvent(name, `disk ${text}`)))
  }

  /** Starts the program, unless it runs. */
  begin(): void {
    if (this.state !== 'gone') return
    this.state = 'running'
    this.context.log?.addEvent(this.name, 'process starts')
    this.context.watch?.forget(this.name)
    this.run++
    this.waiting = []
    this.guard(() => {
      this.program = this.start(this.world())
    })
  }

  kill(): void {
    if (this.state !== 'gone') this.context.log?.addEvent(this.name, 'process ends')
    this.state = 'gone'
    this.program = undefined
    this.waiting = []
    this.stalled = []
  }

  pause(): void {
    if (this.state !== 'running') return
    this.context.log?.addEvent(this.name, 'process is paused: messages and timers wait')
    this.state = 'paused'
  }

  resume(): void {
    if (this.state !== 'paused') return
    this.context.log?.addEvent(this.name, 'process resumes')
    this.state = 'running'
    const due = this.waiting
    this.waiting = []
    for (const one of due) this.runCallback(this.run, one)
  }

  /** Ends the stall of the disk. */
  release(): void {
    this.isStalled = false
    const due = this.stalled
    this.stalled = []
    for (const one of due) one()
  }

  /** Syncs take this many times as long as usual. */
  get slowness(): number {
    return this.slow
  }

  /** Changes how slow syncs are, and rescales the remaining time of the syncs in progress. */
  set slowness(times: number) {
    const { scheduler } = this.context
    const now = scheduler.now()
    this.affected.slowed = this.syncs.size
    for (const sync of this.syncs) {
      scheduler.cancel(sync.step)
      sync.at = now + Math.round(((sync.at - now) / this.slow) * times)
      sync.step = scheduler.at(sync.at, sync.end)
    }
    this.slow = times
  }

  receive(message: Message): void {
    if (this.state === 'paused') this.waiting.push(() => this.receive(message))
    if (this.state !== 'running') return
    this.work++
    const unsynced = this.disk.atRisk
    let result: unknown
    try {
      result = this.program!.receive(message)
    } catch (error) {
      this.fail(error)
    }
    if (result instanceof Promise) refusePromise(this.name, result)
    this.context.watch?.report('receive', message, this.disk.atRisk - unsynced)
  }

  /** How far the wall clock is ahead. */
  offsetMs(): number {
    return sumSkewsMs(this.skews.values(), this.context.scheduler.now())
  }

  private world(): World {
    const { scheduler, nodes, send, printed, watch } = this.context
    const { name, run } = this
    const random = this.context.random.fork(`${name}/${run}`)
    return {
      self: name,
      nodes,
      assert: this.context.assertions?.start(name, this.disk.wipes) ?? ignoredAssertions,
      storage: this.disk.storage((then) => {
        if (this.disk.atRisk === 0) {
          then()
          return
        }
        const ns = random.int(SYNC_NS.from, SYNC_NS.to) * this.slow
        if (this.slow > 1) this.affected.slowed++
        if (this.diskError !== undefined) {
          this.affected.refused++
          printed(name, `sync: ${this.diskError}`)
          this.kill()
          return
        }
        const at = scheduler.now() + ns
        const end = (): void => {
          this.syncs.delete(sync)
          const done = (): void => this.runCallback(run, then)
          this.affected.refused += Number(this.isStalled)
          if (this.isStalled) this.stalled.push(done)
          else done()
        }
        const sync = { at, end, step: scheduler.at(at, end) }
        this.syncs.add(sync)
      }),
      send: (dest: string, body: Body) => {
        const message = { src: name, dest, body }
        send(message)
        const isSyncing = this.syncs.size > 0 || this.stalled.length > 0
        watch?.report('send', message, isSyncing ? this.disk.atRisk : 0)
      },
      after: (ms, callback) => {
        let isCancelled = false
        // After a pause, an earlier deferred callback may still cancel this timer.
        const due = (): void => {
          if (!isCancelled) callback()
        }
        const timer = scheduler.at(scheduler.now() + ms * 1e6, () => this.runCallback(run, due))
        return () => {
          isCancelled = true
          scheduler.cancel(timer)
        }
      },
      now: () => Math.floor(EPOCH_MS + scheduler.now() / 1e6 + this.offsetMs()),
      steady: () => scheduler.now() / 1e6,
      random: () => random.float(),
      log: (line) => printed(name, line),
    }
  }

  /**
   * Runs a callback, or defers it while the node is paused. Drops it if the process that scheduled it has been killed.
   */
  private runCallback(run: number, work: () => void): void {
    if (run !== this.run || this.state === 'gone') return
    if (this.state === 'paused') {
      this.waiting.push(work)
      return
    }
    this.work++
    this.guard(work)
  }

  private guard(work: () => void): void {
    try {
      work()
    } catch (error) {
      this.fail(error)
    }
  }

  private fail(error: unknown): void {
    // A wrong call of `world` is a mistake in the test, and no crash of the tested system.
    if (error instanceof UsageError) throw error
    this.kill()
    this.context.failed(this.name, error)
  }
}

/**
 * Rejects an async `receive`, because the simulation can neither schedule a promise's continuations nor catch their
 * errors.
 */
const refusePromise = (node: string, promise: Promise<unknown>): never => {
  promise.catch(() => {})
  throw new UsageError(`${node}: receive returned a promise; expected a synchronous function`)
}
