/**
 * Checks broadcast (Hadzilacos and Toueg, TR 94-1425, 1994; Cachin, Guerraoui and Rodrigues, "Reliable and Secure
 * Distributed Programming", 2011, chapter 3). A `broadcast` of a message is ok when its node answers; a `read`
 * returns all messages that a node has delivered, in the order of delivery. Each key is a channel of its own.
 *
 * Each promise includes the ones above it, except `total`, which includes only `reliable`:
 * - `best-effort`: a message is delivered at most once (`duplicated`), and only after it was broadcast
 *   (`phantom`).
 * - `reliable`: in the end every node has delivered every acknowledged message (`lost` if none has), and every
 *   message that another node has delivered (`disagreement`).
 * - `fifo`: messages of one node are delivered in the order in which it broadcast them (`fifo-order`). A
 *   broadcast precedes another if it was acknowledged before the other was invoked.
 * - `causal`: a message is delivered after those that its node had delivered before the broadcast
 *   (`causal-order`). A broadcast that completes with `{"message": …, "after": […]}` lists those messages, back to
 *   the sender's previous message.
 * - `total`: all nodes deliver two messages in the same order (`total-order`).
 *
 * Order is checked read by read, because a node that lost its disk may deliver again in another legal order. A
 * message whose broadcast was never acknowledged counts once a read shows it; other nodes must show it
 * `graceMs` later. Without reads that late the verdict is unknown.
 *
 * O(messages · (nodes + reads)), and for `total` O(messages · nodes²).
 */

import type { Anomaly, Checker, CheckerPlugin, Stats } from '../../core/checker.ts'
import type { Key } from '../../core/history/history.ts'
import { type Rule, withRules } from '../../core/rule.ts'
import { broadcastRules } from '../../rules/messages.ts'
import { defineOptions } from '../../shared/checker-options.ts'
import { defineChecker, makeVerdict, type UnknownReason } from '../../shared/define-checker.ts'
import type { ResourceMeter } from '../../shared/limits.ts'
import { summarizeQuantiles } from '../../shared/quantiles.ts'
import { explainUnhealedFault, findQuiescence } from '../../shared/quiescence.ts'
import { checkAgreement } from './agreement.ts'
import { AnomalyFormatter } from './anomalies.ts'
import { type BroadcastChannel, readChannels } from './channel.ts'
import { findCausalViolations, findFifoViolations, findTotalOrderViolations } from './order.ts'
import { findDuplicates, findLongestLogs, findPhantoms, measureStaleness } from './reads.ts'

/** The broadcast guarantees that can be checked, from weakest to strongest. */
export const broadcastPromises = ['best-effort', 'reliable', 'fifo', 'causal', 'total'] as const
export type BroadcastPromise = (typeof broadcastPromises)[number]

export interface BroadcastOptions {
  /** The guarantee to check. Default: `reliable`. */
  readonly promise?: BroadcastPromise | undefined
  /** Restricts the check to one channel. By default, all channels are checked. */
  readonly channel?: Key
  /** Once one node has delivered a message, the other nodes have this long to deliver it too. Default: 0. */
  readonly graceMs?: number | undefined
}

const listRules = ({ promise = 'reliable' }: BroadcastOptions): readonly (Rule | false)[] => [
  broadcastRules.duplicated,
  broadcastRules.phantom,
  ...(promise === 'best-effort' ? [] : [broadcastRules.lost, broadcastRules.disagreement]),
  (promise === 'fifo' || promise === 'causal') && broadcastRules['fifo-order'],
  promise === 'causal' && broadcastRules['causal-order'],
  promise === 'total' && broadcastRules['total-order'],
]

export const createBroadcastChecker = (options: BroadcastOptions): Checker =>
  withRules(
    listRules(options),
    defineChecker('broadcast', (history, meter) => {
      const { promise = 'reliable', channel: only, graceMs = 0 } = options
      const rest = findQuiescence(history)
      const unhealedFault = promise === 'best-effort' ? undefined : explainUnhealedFault(history)
      const counts: Record<string, number> = {}
      const stableMs: number[] = []
      const results = readChannels(history, meter)
        .filter(({ key }) => only === undefined || key === only)
        .map((channel): ChannelResult => {
          const tally = (name: string, number: number): void => {
            counts[name] = (counts[name] ?? 0) + number
          }
          const stale = measureStaleness(channel, meter)
          tally('broadcasts', channel.sent)
          tally('acknowledged', channel.acknowledged)
          tally('reads', channel.reads.length)
          tally('staleReads', stale.reads)
          tally('stale', stale.messages)
          stableMs.push(...stale.stableMs)
          const checksAgreement = promise !== 'best-effort' && unhealedFault === undefined
          const agreed = checksAgreement ? checkAgreement(channel, { rest, graceMs }, meter) : undefined
          const formatter = new AnomalyFormatter(channel)
          return {
            anomalies: [
              ...findReadAnomalies(channel, promise, meter, tally),
              formatter.formatLost(agreed?.lost ?? []),
              formatter.formatDisagreement(agreed?.differing ?? []),
            ],
            reasons: agreed?.reasons ?? [],
          }
        })
      const stats: Stats = {
        ...counts,
        ...(history.timed ? summarizeQuantiles('stableMs', stableMs) : {}),
      }
      return makeVerdict(
        keepFirstOfEachType(results.flatMap(({ anomalies }) => anomalies)),
        [unhealedFault, ...results.flatMap(({ reasons }) => reasons)],
        stats,
        (counts.reads ?? 0) === 0 ? 'nothing was ever read' : undefined,
      )
    }),
  )

export const broadcastChecker: Checker = createBroadcastChecker({})

interface ChannelResult {
  readonly anomalies: readonly (Anomaly | undefined)[]
  readonly reasons: readonly (UnknownReason | undefined)[]
}

const findReadAnomalies = (
  channel: BroadcastChannel,
  promise: BroadcastPromise,
  meter: ResourceMeter,
  tally: (name: string, number: number) => void,
): readonly (Anomaly | undefined)[] => {
  const formatter = new AnomalyFormatter(channel)
  const duplicates = findDuplicates(channel, meter)
  const phantoms = findPhantoms(channel, meter)
  tally('duplicated', duplicates.length)
  tally('phantom', phantoms.length)
  const order = (name: string, find: typeof findFifoViolations): Anomaly | undefined => {
    const found = find(channel, logs, meter)
    tally(name, found.length)
    return formatter.formatOutOfOrder(name, found)
  }
  const hasFifo = promise === 'fifo' || promise === 'causal'
  const logs = hasFifo || promise === 'total' ? findLongestLogs(channel, meter) : []
  return [
    formatter.formatDuplicated(duplicates),
    formatter.formatPhantom(phantoms),
    hasFifo ? order('fifo-order', findFifoViolations) : undefined,
    promise === 'causal' ? order('causal-order', findCausalViolations) : undefined,
    promise === 'total' ? order('total-order', findTotalOrderViolations) : undefined,
  ]
}

/** Keeps only the first anomaly of each type. */
const keepFirstOfEachType = (anomalies: readonly (Anomaly | undefined)[]): readonly Anomaly[] => {
  const first = new Map<string, Anomaly>()
  for (const anomaly of anomalies)
    if (anomaly !== undefined && !first.has(anomaly.type)) first.set(anomaly.type, anomaly)
  return [...first.values()]
}

export default {
  summary: 'broadcast: no message is lost, duplicated or invented; optionally FIFO, causal or total order',
  check: broadcastChecker,
  configurable: defineOptions(
    {
      promise: {
        type: 'choice',
        summary: 'guarantee to check',
        choices: broadcastPromises,
        default: 'reliable',
      },
      settle: {
        type: 'duration',
        summary: 'time for nodes to deliver a message after another node has shown it',
        unit: 'ms',
        min: 0,
        max: 86_400_000,
        default: 0,
      },
    },
    ({ promise, settle: graceMs }) => createBroadcastChecker({ promise, graceMs }),
  ),
} satisfies CheckerPlugin
