/** Summarizes a run in progress, updated event by event. */
import type { HistoryEvent } from '../../../checkers/core/history/history.ts'
import type { FaultRecord, Observation } from '../../../checkers/shared/fault-events.ts'
import { pluralize, printableLine } from '../../../results/report/text.ts'

interface KindCounts {
  readonly f: string
  ok: number
  fail: number
  info: number
}

/** A snapshot of a run in progress. Its times are in seconds since the run began. */
export type Progress = ProgressCounter['progress']

const SECONDS = 60
const MAX_WARNINGS = 5
/** An imported history may have any number of distinct `f` values. Those beyond this limit are counted as `others`. */
const MAX_KINDS = 50

/** Consumes one run's events in order. Events from other tools may have fields of any type. */
export class ProgressCounter {
  private readonly kinds = new Map<string, KindCounts>()
  private readonly okInSecond = new Map<number, number>()
  /** Active faults, by episode. */
  private readonly active = new Map<
    unknown,
    { readonly fault: string; readonly targets: string; readonly sinceS: number }
  >()
  private atS = 0
  /** Operations without a completion. */
  private open = 0
  /** How many faults were healed. */
  private healed = 0
  private phase = ''
  private leaders: readonly string[] = []
  private warnings: readonly string[] = []
  private warningCount = 0

  get progress() {
    const { atS, phase, open, healed, leaders, warnings } = this
    const earlier = this.warningCount - warnings.length
    const second = Math.floor(atS)
    const first = Math.max(0, second - SECONDS + 1)
    return {
      atS,
      phase,
      open,
      healed,
      leaders,
      warnings: [
        ...(earlier > 0 ? [`${pluralize(earlier, 'earlier warning is', 'earlier warnings are')} not shown.`] : []),
        ...warnings,
      ],
      kinds: [...this.kinds.values()],
      /** ok operations per second over the last minute, ending with the current second. */
      okPerSecond: Array.from({ length: second - first + 1 }, (_, at) => this.okInSecond.get(first + at) ?? 0),
      faults: [...this.active.values()],
    }
  }

  add({ time, process, type, f, value }: HistoryEvent): void {
    if (typeof time === 'number') this.atS = time / 1e9
    if (process !== 'nemesis') {
      if (type === 'invoke') this.open++
      else this.addCompletion(f, type)
    } else if (typeof value === 'object' && value !== null) {
      if (f === 'observe') this.addObservation(value as Observation)
      else this.addFault(String(f), value as FaultRecord)
    }
  }

  private addCompletion(f: string, type: 'ok' | 'fail' | 'info'): void {
    this.open--
    const own = printableLine(String(f), 60)
    const name = this.kinds.has(own) || this.kinds.size < MAX_KINDS ? own : 'others'
    const kind = this.kinds.get(name) ?? { f: name, ok: 0, fail: 0, info: 0 }
    this.kinds.set(name, kind)
    kind[type === 'ok' || type === 'fail' ? type : 'info']++
    if (type !== 'ok') return
    const second = Math.floor(this.atS)
    this.okInSecond.set(second, (this.okInSecond.get(second) ?? 0) + 1)
    this.okInSecond.delete(second - SECONDS)
  }

  private addFault(f: string, record: FaultRecord): void {
    if (record.phase === 'injected')
      this.active.set(record.episode, {
        fault: printableLine(f, 60),
        targets: names(record.targets).join(', '),
        sinceS: this.atS,
      })
    if (record.phase === 'healed' && this.active.delete(record.episode)) this.healed++
  }

  private addObservation(value: Observation): void {
    if (value.kind === 'phase') this.phase = printableLine(String(value.phase), 60)
    if (value.kind === 'primaries') this.leaders = names(value.primaries)
    if (value.kind !== 'warning') return
    this.warningCount++
    this.warnings = [...this.warnings, printableLine(String(value.message), 300)].slice(-MAX_WARNINGS)
  }
}

const names = (nodes: unknown): readonly string[] => [nodes ?? []].flat().map((node) => printableLine(String(node), 60))
