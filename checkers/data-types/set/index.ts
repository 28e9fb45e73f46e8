/**
 * Checks that a grow-only set keeps every acknowledged element, like Jepsen's set and set-full. `add` inserts an
 * element, and `read` returns all elements.
 *
 * If a read begins after an add was acknowledged and lacks its element, the element is one of:
 * - `lost`: it is also missing from every read that ended after that read began.
 * - `divergence`: the final reads of one replica lack it, but other replicas have it.
 * - `stale`: it appeared later. This is a violation only with `linearizable` or `readAfterWrite`.
 *
 * The other outcomes are:
 * - `unexpected`: an element was read before any add of it that did not fail had begun.
 * - `duplicated`: a read contains an element twice, unless that is allowed.
 * - with `order`, the anomalies of `order.ts`.
 * - `recovered`, which is not an anomaly: an indeterminate add took effect.
 * - `neverRead`: no read had to contain an acknowledged element. The verdict is then `unknown`.
 *
 * Final reads must begin after all faults were healed and all adds had ended. If the system did not recover or the run
 * was cut off, there are no final reads, and missing elements are violations only with `linearizable` or
 * `readAfterWrite`.
 *
 * Jepsen's set-full differs in two ways. It orders overlapping reads by their invocations. It also reports an element
 * as lost that was read but never acknowledged, which here requires `linearizable: true`.
 */

import type { Checker, CheckerPlugin, InitialValues, Stats } from '../../core/checker.ts'
import type { History } from '../../core/history/history.ts'
import { type Rule, withRules } from '../../core/rule.ts'
import { readInitialElements } from '../../models/shared/collection-model.ts'
import { setRules } from '../../rules/collections.ts'
import { sessionRules } from '../../rules/registers.ts'
import { defineOptions, findInitialValue } from '../../shared/checker-options.ts'
import { definePerKeyChecker, makeVerdict } from '../../shared/define-checker.ts'
import { readObservations } from '../../shared/fault-events.ts'
import { roundToThousandths, summarizeQuantiles } from '../../shared/quantiles.ts'
import { endedBeforeFinalReads } from '../../shared/quiescence.ts'
import { AnomalyFormatter, type ElementsByOutcome, formatElements } from './anomalies.ts'
import { type ElementTimelines, isLost, NEVER, traceElements } from './element-fates.ts'
import { type FinalGaps, findFinalGaps } from './final-gaps.ts'
import { findOrderViolation, type OrderRule } from './order.ts'

export interface SetOptions {
  /** Whether every read must contain all elements that were acknowledged or read before it began; false by default. */
  readonly linearizable?: boolean
  /** Whether every read must contain all elements that were acknowledged before it began; false by default. */
  readonly readAfterWrite?: boolean
  /** Whether a read may list an element twice, as after an at-least-once delivery. Default: `refused`. */
  readonly duplicates?: 'refused' | 'allowed'
  /** The order rules to check, such as `monotonic-reads` (see `order.ts`). Default: none. */
  readonly order?: readonly OrderRule[]
  /** Whether the last reads may lack elements, as far as `order` allows that; false by default. */
  readonly ignoresLoss?: boolean
  /** The initial elements, for all keys or per key. */
  readonly beginning?: InitialValues
}

const listRules = (
  forbidsStale: boolean,
  duplicates: SetOptions['duplicates'],
  order: readonly OrderRule[],
  ignoresLoss: boolean,
): readonly (Rule | false)[] => [
  !ignoresLoss && setRules.lost,
  !ignoresLoss && setRules.divergence,
  forbidsStale && setRules['stale-read'],
  setRules.phantom,
  duplicates === 'refused' && setRules.duplicated,
  ...order.map((name) => ({ ...sessionRules, ...setRules })[name]),
]

export const createSetChecker = ({
  linearizable = false,
  readAfterWrite = false,
  duplicates = 'refused',
  order = [],
  ignoresLoss = false,
  beginning = {},
}: SetOptions): Checker =>
  withRules(
    listRules(linearizable || readAfterWrite, duplicates, order, ignoresLoss),
    definePerKeyChecker('set', (history, meter) => {
      const initial = readInitialElements(findInitialValue(beginning, history))
      const fates = traceElements(history, linearizable, meter, initial)
      const isUnrecovered = readObservations(history).some(({ kind }) => kind === 'unrecovered')
      const forbidsStale = linearizable || readAfterWrite
      const isFinal = forbidsStale || !(isUnrecovered || endedBeforeFinalReads(history))
      const finalGaps = findFinalGaps(history, fates, meter)
      const groups = classifyElements(fates, finalGaps, isFinal)
      const stats = makeStats(history, fates, groups)
      const formatter = new AnomalyFormatter(history, fates, groups)
      const { unjudged, acked } = groups
      const began = isFinal ? 'began' : 'that could be final began'
      const reason =
        unjudged.length > 0
          ? `no read ${began} after ${unjudged.length} of ${acked} acknowledged adds (${formatElements(fates, unjudged)})`
          : `not read in the end: ${finalGaps.unread.join(', ')}`
      const isUnseen = stats.attempted !== 0 && fates.known.every((at) => at === NEVER)
      const vacuous = isUnseen ? 'no element was acknowledged or seen' : undefined
      const anomalies = [
        ...(ignoresLoss ? [] : [formatter.formatLost(), formatter.formatDivergence(finalGaps.gaps)]),
        forbidsStale ? formatter.formatStaleRead() : undefined,
        formatter.formatUnexpected(),
        duplicates === 'refused' ? formatter.formatDuplicated() : undefined,
      ].filter((anomaly) => anomaly !== undefined)
      return makeVerdict(
        // A lost element also violates the order rules, so check those only if there is no other anomaly.
        anomalies.length > 0 ? anomalies : [findOrderViolation(history, fates, order, meter)],
        [
          !ignoresLoss && unjudged.length + finalGaps.unread.length > 0
            ? { code: 'no-final-reads', reason }
            : undefined,
        ],
        stats,
        fates.reads.length === 0 ? 'the set was never read' : vacuous,
      )
    }),
  )

/** The eventually consistent set checker: stale reads are allowed. */
export const setChecker: Checker = createSetChecker({})

const classifyElements = (fates: ElementTimelines, { gaps }: FinalGaps, isFinal: boolean): ElementsByOutcome => {
  const groups: ElementsByOutcome = {
    acked: 0,
    lost: [],
    divergent: [],
    stale: [],
    unexpected: [],
    duplicated: [],
    recovered: [],
    unjudged: [],
  }
  const divergent = new Set(gaps.flatMap(({ elements }) => elements))
  for (let element = 0; element < fates.elements.length; element++) {
    const acked = fates.acked[element] !== NEVER
    const seen = fates.lastSeen[element]!
    if (fates.acked[element]! >= 0) groups.acked++
    if (divergent.has(element)) groups.divergent.push(element)
    else if (isLost(fates, element)) (isFinal ? groups.lost : groups.unjudged).push(element)
    else if (fates.missing[element] !== NEVER) groups.stale.push(element)
    else if (acked && seen === NEVER) groups.unjudged.push(element)
    if (fates.unexpected[element] !== NEVER) groups.unexpected.push(element)
    else if (!acked && seen !== NEVER) groups.recovered.push(element)
    if (fates.doubled[element] !== NEVER) groups.duplicated.push(element)
  }
  return groups
}

const makeStats = (history: History, fates: ElementTimelines, groups: ElementsByOutcome): Stats => {
  const { time } = history.columns
  const { visibleMs, stableMs, lostMs } = measureVisibility(history, fates, groups)
  const lostAt = groups.lost
    .filter((element) => fates.acked[element]! >= 0)
    .map((element) => time[fates.acked[element]!]! / 1e9)
  const lostUnacknowledged = groups.lost.length - lostAt.length
  const window: Stats =
    lostAt.length === 0 || !history.timed
      ? {}
      : {
          'lost.firstAckS': roundToThousandths(lostAt.reduce((a, b) => Math.min(a, b))),
          'lost.lastAckS': roundToThousandths(lostAt.reduce((a, b) => Math.max(a, b))),
        }
  return {
    attempted: fates.attempted.reduce((sum, at) => sum + (at === NEVER ? 0 : 1), 0),
    acknowledged: groups.acked,
    reads: fates.reads.length,
    stable: stableMs.length,
    lost: groups.lost.length,
    ...window,
    ...(lostUnacknowledged > 0 && { lostUnacknowledged }),
    divergent: groups.divergent.length,
    stale: groups.stale.length,
    unexpected: groups.unexpected.length,
    duplicated: groups.duplicated.length,
    recovered: groups.recovered.length,
    neverRead: groups.unjudged.length,
    ...(history.timed
      ? {
          ...summarizeQuantiles('visibleMs', visibleMs),
          ...summarizeQuantiles('stableMs', stableMs),
          ...summarizeQuantiles('lostMs', lostMs),
        }
      : {}),
  }
}

/**
 * Measures three latencies per element:
 * - `visible`: from the acknowledgement to the first read that contains the element.
 * - `stable`: from when it became known, by acknowledgement or by a read, to the last read that lacked it; 0 if none
 *   did.
 * - `lost`: from when a lost element became known to the last read that contained it.
 */
const measureVisibility = (history: History, fates: ElementTimelines, { lost }: ElementsByOutcome) => {
  const { time } = history.columns
  const visibleMs: number[] = []
  const stableMs: number[] = []
  const lostMs: number[] = []
  const isLost = new Set(lost)
  const after = (to: number, from: number): number => Math.max(0, time[to]! - time[Math.max(0, from)]!) / 1e6
  fates.known.forEach((known, element) => {
    const [acked, seen] = [fates.acked[element]!, fates.firstSeen[element]!]
    if (acked >= 0 && seen !== NEVER) visibleMs.push(after(seen, acked))
    if (isLost.has(element)) {
      const last = fates.lastPresent[element]!
      lostMs.push(last === NEVER ? 0 : after(last, known))
    } else if (seen !== NEVER) {
      const absent = fates.absent[element]!
      stableMs.push(absent === NEVER ? 0 : after(fates.reads[absent]!.start, known))
    }
  })
  return { visibleMs, stableMs, lostMs }
}

export default {
  summary: 'a grow-only set: every acknowledged element is on every node, and none is invented',
  check: setChecker,
  configurable: defineOptions(
    {
      reads: {
        type: 'choice',
        summary: 'eventual: elements may appear late; linearizable: every read must contain all earlier elements',
        choices: ['eventual', 'linearizable'],
        default: 'eventual',
      },
    },
    ({ reads }, beginning) => {
      for (const initial of [beginning.initial, ...Object.values(beginning.initials ?? {})])
        readInitialElements(initial)
      return createSetChecker({ linearizable: reads === 'linearizable', beginning })
    },
    true,
  ),
} satisfies CheckerPlugin
