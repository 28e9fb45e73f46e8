/**
 * Detects the events that episodes wait for, in the run's history and in the nodes' output. A wait counts only events
 * after its start. Handling a client operation costs one comparison, because there are thousands a second.
 */

import type { HistoryEvent } from '../../checkers/core/history/history.ts'
import type { FaultRecord, Observation } from '../../checkers/shared/fault-events.ts'
import type { PlannedEpisode, Schedule, Trigger } from '../../results/schedule.ts'
import { compilePattern } from '../patterns.ts'
import type { PrintedLine } from '../plugin/capabilities/logs.ts'
import type { ClusterNode } from '../plugin/members.ts'
import { belongsTo } from './targets.ts'
import { findAwaitedEpisode } from './times.ts'

/** Callbacks of a waiting episode. */
interface Wait {
  readonly leaderChange?: () => void
  readonly printed?: (line: PrintedLine) => void
  /** Called when an episode was installed or healed. */
  readonly episode?: (phase: 'installed' | 'healed', number: number) => void
}

export class Triggers {
  private oks = 0
  /** Number of ok operations → callbacks that wait for it. `nextOk` is the smallest such number. */
  private readonly okWaits = new Map<number, (() => void)[]>()
  private nextOk = Number.POSITIVE_INFINITY
  private leaders: readonly string[] | undefined
  private readonly done = { installed: new Set<number>(), healed: new Set<number>() }
  private readonly waits = new Set<Wait>()

  constructor(private readonly episodes: readonly PlannedEpisode[]) {}

  /** Handles an event of the run. */
  handleEvent(event: HistoryEvent): void {
    if (event.process !== 'nemesis') {
      if (event.type === 'ok' && ++this.oks >= this.nextOk) this.notifyOkWaits()
    } else if (event.f === 'observe') this.handleObservation(event.value as Observation)
    else if (event.type === 'ok') this.handleFaultRecord(event.value as FaultRecord)
  }

  /** Handles a line of a node's output. */
  handleLine(line: PrintedLine): void {
    for (const { printed } of this.waits) printed?.(line)
  }

  /**
   * Waits for a trigger from now on. Resolves with true when it fires, with false if the signal aborts first. `nodes`
   * are all nodes of the cluster.
   */
  async waitFor(
    trigger: Trigger,
    nodes: readonly ClusterNode[],
    signal: AbortSignal,
  ): Promise<boolean> {
    if (signal.aborted) return false
    return new Promise((resolve) => {
      let forget = (): void => {}
      const end = (onFired: boolean): void => {
        forget()
        signal.removeEventListener('abort', missed)
        resolve(onFired)
      }
      const missed = (): void => end(false)
      signal.addEventListener('abort', missed)
      forget = this.addWait(trigger, nodes, () => end(true))
    })
  }

  /** Registers a callback for a trigger. @returns a function that cancels the wait */
  private addWait(
    trigger: Trigger,
    nodes: readonly ClusterNode[],
    onFired: () => void,
  ): () => void {
    if ('after' in trigger) return this.waitForOks(this.oks + trigger.after.ok, onFired)
    switch (trigger.on) {
      case 'leader-change': {
        const heard = nth(trigger.nth, onFired)
        return this.add({ leaderChange: heard })
      }
      case 'log': {
        const { pattern, node, role } = trigger
        const expression = compilePattern(pattern)
        const heard = nth(trigger.nth, onFired)
        const names = nodes
          .filter((one) => (node ?? one.name) === one.name && belongsTo(one, role ?? one.role))
          .map(({ name }) => name)
        return this.add({
          printed: (line) => {
            if (names.includes(line.node) && expression.test(line.text)) heard()
          },
        })
      }
      case 'installed':
      case 'healed': {
        const wanted = findAwaitedEpisode(trigger, this.episodes)
        const { on } = trigger
        if (wanted !== undefined && this.done[on].has(wanted)) {
          queueMicrotask(onFired)
          return () => {}
        }
        return this.add({
          episode: (phase, number) => {
            if (phase === on && number === wanted) onFired()
          },
        })
      }
    }
  }

  private add(wait: Wait): () => void {
    this.waits.add(wait)
    return () => this.waits.delete(wait)
  }

  private waitForOks(wanted: number, onFired: () => void): () => void {
    this.okWaits.set(wanted, [...(this.okWaits.get(wanted) ?? []), onFired])
    this.nextOk = Math.min(this.nextOk, wanted)
    return () => {
      const left = this.okWaits.get(wanted)?.filter((other) => other !== onFired) ?? []
      if (left.length > 0) this.okWaits.set(wanted, left)
      else this.okWaits.delete(wanted)
      this.nextOk = Math.min(Number.POSITIVE_INFINITY, ...this.okWaits.keys())
    }
  }

  private notifyOkWaits(): void {
    const due = [...this.okWaits].filter(([wanted]) => wanted <= this.oks)
    for (const [, callbacks] of due) for (const onFired of callbacks) onFired()
  }

  /** The first observation shows the initial leader. After that, any leader that is new since the last report is a change. */
  private handleObservation(value: Observation): void {
    if (value.kind !== 'primaries' || value.primaries.length === 0) return
    const before = this.leaders
    this.leaders = value.primaries
    if (before === undefined || value.primaries.every((name) => before.includes(name))) return
    for (const { leaderChange } of [...this.waits]) leaderChange?.()
  }

  private handleFaultRecord(value: FaultRecord): void {
    if (value.phase !== 'injected' && value.phase !== 'healed') return
    const phase = value.phase === 'injected' ? 'installed' : 'healed'
    this.done[phase].add(value.episode)
    for (const { episode } of [...this.waits]) episode?.(phase, value.episode)
  }
}

/** Returns a function that counts its calls, and runs the callback on call number `wanted` (default 1). */
const nth = (wanted: number | undefined, onFired: () => void): (() => void) => {
  let seen = 0
  return () => {
    if (++seen === (wanted ?? 1)) onFired()
  }
}

/** Whether an episode waits for a log line. */
export const waitsForLogs = ({ episodes }: Schedule): boolean =>
  episodes.some(({ when, until }) =>
    [when, until].some((one) => one !== undefined && 'on' in one && one.on === 'log'),
  )

/** Describes a trigger. */
export const describeTrigger = (trigger: Trigger): string => {
  if ('after' in trigger) return `${trigger.after.ok} ok operations`
  switch (trigger.on) {
    case 'leader-change':
      return trigger.nth === undefined ? 'a leader change' : `${trigger.nth} leader changes`
    case 'log': {
      const source = trigger.node ?? trigger.role
      return `a log line /${trigger.pattern}/${source === undefined ? '' : ` on ${source}`}`
    }
    case 'installed':
    case 'healed':
      return `episode ${trigger.episode} ${trigger.on}`
  }
}
