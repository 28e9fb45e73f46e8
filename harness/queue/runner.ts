/** The worker's end of a child process that plays runs (`runner-main.ts`). Unlike a thread, it can be killed with all that it started. */
import { fork } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { duration } from '../../results/report/text.ts'
import { failuresOf } from '../errors.ts'
import type { JobData, Outcome } from './protocol.ts'
import type { RunnerMessage } from './runner-main.ts'

/** Time for healing faults, checking the history and removing containers, ms. A simulation has nothing to clean up. */
const GRACE_MS = { real: 90_000, simulated: 3000 }

export class Runner {
  /** Whether it takes another job. */
  isUsable = true
  /** Whether it was killed, and so may have left containers. */
  wasKilled = false
  private readonly child = fork(fileURLToPath(new URL('./runner-main.js', import.meta.url)), {
    // Its own process group: Ctrl-C reaches the worker alone, and one signal ends everything that a run started.
    detached: true,
    execArgv: [],
    stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
  })
  private readonly ended = new Promise<string>((resolve) => {
    this.child.on('exit', (code, signal) => resolve(signal ?? `exit code ${code}`))
    this.child.on('error', (error) => resolve(error.message))
  })
  private graceMs = GRACE_MS.simulated
  private settle: ((outcome: Outcome) => void) | undefined

  constructor() {
    this.child.on('message', (outcome: Outcome) => this.settle?.(outcome))
    void this.ended.then((how) => {
      this.wasKilled ||= this.settle !== undefined
      this.isUsable = false
      this.settle?.({ kind: 'lost', message: `the process of the run ended early (${how})` })
    })
  }

  /** Plays a job. Never rejects. */
  async play(job: JobData, isSimulated: boolean): Promise<Outcome> {
    this.graceMs = isSimulated ? GRACE_MS.simulated : GRACE_MS.real
    let isLate = false
    const timer = setTimeout(() => {
      isLate = true
      void this.close()
    }, job.timeoutMs)
    const outcome = await new Promise<Outcome>((resolve) => {
      this.settle = resolve
      this.send(job)
    })
    this.settle = undefined
    clearTimeout(timer)
    // What the run had shown until then still counts.
    const { verdict } = Object(outcome.kind === 'done' && outcome.answer)
    if (!isLate || verdict?.valid === false) return outcome
    return { kind: 'late', message: `the run did not end within ${duration(job.timeoutMs)}` }
  }

  /** Interrupts the current run, which still gets its outcome, and ends the process. */
  async close(): Promise<void> {
    this.isUsable = false
    this.send('interrupt')
    const timer = setTimeout(() => {
      this.wasKilled = true
      failuresOf(() => process.kill(-this.child.pid!, 'SIGKILL'))
    }, this.graceMs)
    await this.ended
    clearTimeout(timer)
  }

  private send(message: RunnerMessage): void {
    // If the process is gone, its exit settles the job.
    this.child.send(message, () => {})
  }
}
