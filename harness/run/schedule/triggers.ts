/**
 * Detects the events that episodes wait for, in the run's history and in the nodes' output and messages. A wait counts
 * only events after its start. Handling a client operation costs one comparison, because there are thousands a second.
 */

import type { HistoryEvent } from '../../../checkers/core/history/history.ts'
import type { FaultRecord, Observation } from '../../../checkers/shared/fault-events.ts'
import { pluralize } from '../../../checkers/shared/format.ts'
import {
  describeMessageTrigger,
  type FiredTrigger,
  type MessageTrigger,
  type PlannedEpisode,
  type Trigger,
} from '../../../results/contracts/schedule.ts'
import { compilePattern } from '../../base/patterns.ts'
import type { PrintedLine } from '../../plugin/capabilities/logs.ts'
import type { MessageEvent } from '../../plugin/capabilities/message-events.ts'
import type { ClusterNode } from '../../plugin/members.ts'
import { belongsTo } from './targets.ts'
import { findAwaitedEpisode } from './times.ts'

/** Callbacks of a waiting episode. */
interface Wait {
  readonly leaderChange?: (leader: string) => void
  readonly candidate?: (node: string | undefined) => void
  /** @returns whether the trigger has fired */
  readonly message?: (event: MessageEvent) => boolean
  readonly printed?: (line: PrintedLine) => void
  /** Called when an episode was installed or healed. */
  readonly episode?: (phase: 'installed' | 'healed', number: number) => void
}

type OnFired = (event?: FiredTrigger) => void

export class Triggers {
  private oks = 0
  /** Number of ok operations → callbacks that wait for it. `nextOk` is the smallest such number. */
  private readonly okWaits = new Map<number, (() => void)[]>()
  private nextOk = Number.POSITIVE_INFINITY
  private leaders: readonly string[] | undefined
  private readonly done = { installed: new Set<number>(), healed: new Set<number>() }
  private readonly waits = new Set<Wait>()
  private readonly messageTypes = new Set<string>()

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

  /** Handles a message that a node has sent or received. @returns whether a trigger has fired */
  handleMessage(event: MessageEvent): boolean {
    this.messageTypes.add(event.type)
    let hasFired = false
    for (const { message } of this.waits) if (message?.(event)) hasFired = true
    return hasFired
  }

  /** Handles the node that seems to lead, but has not served a write yet; undefined if there is none. */
  handleCandidate(node: string | undefined): void {
    for (const { candidate } of this.waits) candidate?.(node)
  }

  /** Calls the listeners at each change of leader, and with each candidate, from now on. */
  followElections(listeners: Pick<Wait, 'leaderChange' | 'candidate'>): void {
    this.add(listeners)
  }

  /** If a trigger names a message type that has not occurred, as with a typo, lists the types that have. */
  explainUnseenType(trigger: Trigger): string | undefined {
    const type = 'type' in trigger ? trigger.type : undefined
    if (type === undefined || this.messageTypes.has(type)) return undefined
    const seen = [...this.messageTypes].sort().join(', ') || 'none'
    return `no message had the type ${type} (types so far: ${seen})`
  }

  /**
   * Waits for a trigger from now on. Resolves with the event when it fires, with undefined if the signal aborts first.
   * `nodes` are all nodes of the cluster.
   */
  async waitFor(
    trigger: Trigger,
    nodes: readonly ClusterNode[],
    signal: AbortSignal,
  ): Promise<FiredTrigger | undefined> {
    if (signal.aborted) return undefined
    return new Promise((resolve) => {
      let forget = (): void => {}
      const end = (event: FiredTrigger | undefined): void => {
        forget()
        signal.removeEventListener('abort', missed)
        resolve(event)
      }
      const missed = (): void => end(undefined)
      signal.addEventListener('abort', missed)
      forget = this.addWait(trigger, nodes, (event = {}) => end(event))
    })
  }

  /** Registers a callback for a trigger. @returns a function that cancels the wait */
  private addWait(trigger: Trigger, nodes: readonly ClusterNode[], onFired: OnFired): () => void {
    if ('after' in trigger) return this.waitForOks(this.oks + trigger.after.ok, onFired)
    switch (trigger.on) {
      case 'leader-change': {
        const heard = nth(trigger.nth, onFired)
        return this.add({ leaderChange: (node) => heard({ node }) })
      }
      case 'log': {
        const expression = compilePattern(trigger.pattern)
        const heard = nth(trigger.nth, onFired)
        const names = selectNodes(trigger, nodes)
        return this.add({
          printed: ({ node, text }) => {
            if (names.includes(node) && expression.test(text)) heard({ node })
          },
        })
      }
      case 'send':
      case 'receive': {
        const heard = nth(trigger.nth, onFired)
        const names = selectNodes(trigger, nodes)
        return this.add({
          message: (event) => {
            if (!matchesMessage(trigger, event) || !names.includes(event.node)) return false
            const { node, peer, type, unsynced } = event
            return heard({ node, peer, type, unsynced })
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

  /**
   * The first observation shows the initial leader. After that, any leader that is new since the last report is a
   * change.
   */
  private handleObservation(value: Observation): void {
    if (value.kind !== 'primaries' || value.primaries.length === 0) return
    const before = this.leaders
    this.leaders = value.primaries
    const leader = before && value.primaries.find((name) => !before.includes(name))
    if (leader === undefined) return
    for (const { leaderChange } of [...this.waits]) leaderChange?.(leader)
  }

  private handleFaultRecord(value: FaultRecord): void {
    if (value.phase !== 'injected' && value.phase !== 'healed') return
    const phase = value.phase === 'injected' ? 'installed' : 'healed'
    this.done[phase].add(value.episode)
    for (const { episode } of [...this.waits]) episode?.(phase, value.episode)
  }
}

/**
 * Returns a function that counts its calls. On call number `wanted` (default 1), it runs the callback and returns true.
 */
const nth = (wanted: number | undefined, onFired: OnFired): ((event: FiredTrigger) => boolean) => {
  let seen = 0
  return (event) => {
    const isDue = ++seen === (wanted ?? 1)
    if (isDue) onFired(event)
    return isDue
  }
}

const selectNodes = (
  { node, role }: { readonly node?: string; readonly role?: string },
  nodes: readonly ClusterNode[],
): readonly string[] =>
  nodes.filter((one) => (node ?? one.name) === one.name && belongsTo(one, role ?? one.role)).map(({ name }) => name)

const matchesMessage = (wanted: MessageTrigger, event: MessageEvent): boolean =>
  wanted.on === event.on &&
  (wanted.type === undefined || wanted.type === event.type) &&
  (wanted.rare === undefined || event.isRare) &&
  (wanted.unsynced === undefined || event.unsynced > 0)

/** Describes the event that an aimed fault has hit, as in `n1 received vote from n2 (2 unsynced writes)`. */
export const describeFiredTrigger = (trigger: Trigger, event: FiredTrigger): string => {
  const { node, peer, type, unsynced = 0 } = event
  if (type === undefined) return `${describeTrigger(trigger)}${node ? ` (${node})` : ''}`
  const action = 'on' in trigger && trigger.on === 'send' ? `sent ${type} to` : `received ${type} from`
  return `${node} ${action} ${peer}${unsynced === 0 ? '' : ` (${pluralize(unsynced, 'unsynced write')})`}`
}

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
    case 'send':
    case 'receive':
      return describeMessageTrigger(trigger)
    case 'installed':
    case 'healed':
      return `episode ${trigger.episode} ${trigger.on}`
  }
}
