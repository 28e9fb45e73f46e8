/**
 * Live progress on standard error; standard output contains only results. A terminal shows events above one status line
 * that is updated in place. Elsewhere (CI, a pipe) events and a status every ten seconds are plain lines.
 */
import chalk from 'chalk'
import type { HistoryEvent } from '../../checkers/core/history/history.ts'
import type { FaultRecord, Observation } from '../../checkers/shared/fault-events.ts'
import { printableLine } from '../../results/report/text.ts'
import { foldLine } from '../../results/report/wrap.ts'
import { monotonicMs } from '../base/clock.ts'
import { writeUnguarded } from '../base/output-guard.ts'
import type { PrintProgress } from '../plugin/packages.ts'

const STATUS_MS = { terminal: 250, plain: 10_000 }

/** The time before an event, with its gap. */
const TIME_COLUMNS = 10

/** A status line that wraps cannot be erased. The time before it takes 8 columns. */
const findStatusWidth = (): number => Math.max(20, (process.stderr.columns || 100) - 10)

/** The interface through which a run reports its progress. */
export type RunProgress = Pick<Progress, 'start' | 'stop' | 'handleEvent'> & {
  readonly printLine: PrintProgress
}

/** A `step` is one of many, such as a run of a search. A terminal shows only the newest, in its status line. */
export type PrintLine = (line: string, topic?: 'build' | 'step') => void

export class Progress {
  private readonly terminal = process.stderr.isTTY === true
  private readonly begun = monotonicMs()
  private counts = { ok: 0, fail: 0, info: 0 }
  private readonly active = new Set<string>()
  /** The operator's commands, which have no heal to show. */
  private readonly commands = new Set<string>()
  private primaries: readonly string[] = []
  private phase = ''
  private printedAt = this.begun
  private timer: NodeJS.Timeout | undefined
  /** Is set while the status line belongs to a search. */
  private search: { step?: string } | undefined

  constructor(private quiet: 'quiet' | 'loud') {}

  /** Prints nothing from now on. */
  mute(): void {
    this.stop()
    this.quiet = 'quiet'
  }

  /** Prints one line. */
  printLine(text: string, topic?: Parameters<PrintLine>[1]): void {
    if (this.quiet === 'quiet') return
    if (topic === 'step' && this.search !== undefined) {
      this.search.step = text
      return
    }
    const at = chalk.dim(`${((monotonicMs() - this.begun) / 1000).toFixed(1).padStart(6)} s`)
    this.printedAt = monotonicMs()
    this.eraseStatus()
    process.stderr.write(`${at}  ${this.terminal ? foldLine(text, TIME_COLUMNS).join('\n') : text}\n`)
  }

  /** Prints lines that have a layout of their own, such as a report. */
  printText(text: string): void {
    if (this.quiet === 'quiet') return
    this.eraseStatus()
    process.stderr.write(`\n${text}\n\n`)
  }

  /** Shows the status of a run until `stop`. */
  start(): void {
    this.counts = { ok: 0, fail: 0, info: 0 }
    this.active.clear()
    this.primaries = []
    this.phase = ''
    this.repeat(() => this.printStatus())
  }

  /**
   * On a terminal, shows the status of a search until `stop`.
   * @param describe gets the newest step
   * @returns false if there is no such line
   */
  showSearch(describe: (step: string | undefined) => string): boolean {
    if (!this.terminal) return false
    this.stop()
    this.search = {}
    this.repeat(() => this.replaceStatus(describe(this.search?.step)))
    return true
  }

  private repeat(print: () => void): void {
    if (this.quiet === 'quiet') return
    this.timer = setInterval(print, this.terminal ? STATUS_MS.terminal : STATUS_MS.plain)
    this.timer.unref()
  }

  stop(): void {
    this.search = undefined
    clearInterval(this.timer)
    this.eraseStatus()
  }

  /** Call this before other output. The status line comes back by itself. */
  eraseStatus(): void {
    if (this.terminal && this.quiet === 'loud') writeUnguarded(process.stderr, '\r\u001b[2K')
  }

  /** Updates the status with an event of the history. */
  handleEvent(event: HistoryEvent): void {
    if (event.process === 'nemesis') this.handleNemesisEvent(event)
    else if (event.type !== 'invoke') this.counts[event.type]++
  }

  private handleNemesisEvent({ f, value, error }: HistoryEvent): void {
    if (f === 'observe') this.handleObservation(value as Observation)
    else this.printFault(f, value as FaultRecord, error)
  }

  private printFault(f: string, record: FaultRecord, error: string | undefined): void {
    if (record.phase === 'inject' && record.effects?.isCommand) this.commands.add(f)
    if (this.commands.has(f)) {
      if (record.phase === 'injected') this.printLine(`${chalk.cyan(f)}: ${record.evidence.summary}`)
      return
    }
    if (record.phase === 'injected') {
      this.active.add(f)
      this.printLine(
        error === undefined
          ? `${chalk.yellow(f)} on ${record.targets.join(', ')} in ${record.installMs} ms: ${record.evidence.summary}`
          : `${chalk.red(f)} ${error}: ${record.evidence.summary}`,
      )
    }
    if (record.phase === 'healed') {
      this.active.delete(f)
      this.printLine(
        error === undefined
          ? `${chalk.green(f)} healed in ${record.healMs} ms: ${record.evidence.summary}`
          : `${chalk.red(f)} was not healed: ${record.evidence.summary}`,
      )
    }
  }

  private handleObservation(value: Observation): void {
    if (value.kind === 'primaries') {
      this.primaries = value.primaries
      this.printLine(`leader: ${value.primaries.join(', ') || 'none'}`)
    }
    if (value.kind === 'phase') {
      this.phase = value.phase
      this.printLine(chalk.bold(value.phase))
    }
    if (value.kind === 'recovered') this.printLine(`recovered after ${value.afterMs} ms`)
    if (value.kind === 'exit') this.printLine(chalk.red(`${value.node} ended by itself`))
    if (value.kind === 'warning') this.printLine(chalk.yellow(value.message))
  }

  private printStatus(): void {
    const { ok, fail, info } = this.counts
    const faults = this.active.size === 0 ? '' : `  ${[...this.active].join(', ')}`
    const leads = this.primaries.length === 0 ? '' : `  leader: ${this.primaries.join(', ')}`
    const counts = `${this.phase}  ${ok} ok  ${fail} fail  ${info} info${faults}${leads}`
    const text = this.phase === '' ? 'setting up the cluster' : counts
    if (!this.terminal) {
      // A build or a slow start says more itself.
      if (this.phase !== '' || monotonicMs() - this.printedAt >= STATUS_MS.plain / 2) this.printLine(text)
      return
    }
    this.replaceStatus(text)
  }

  private replaceStatus(text: string): void {
    const seconds = ((monotonicMs() - this.begun) / 1000).toFixed(0)
    this.eraseStatus()
    process.stderr.write(`${chalk.dim(`${seconds.padStart(4)} s`)}  ${printableLine(text, findStatusWidth())}`)
  }
}
