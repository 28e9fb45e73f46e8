/** How old the system has become in a hunt, and what its age has kept the search from trying. */
import type { UsedExcuse } from '../../../checkers/core/excuses.ts'
import { formatAge } from '../../../checkers/run/expiry.ts'
import type { SystemAge } from '../../../results/archive/documents.ts'
import { omitUndefined } from '../../../results/defined.ts'
import { formatList, pluralize } from '../../../results/report/text.ts'
import type { Recording } from '../../plugin/recording.ts'

export class AgeLog {
  /** Set once a configuration lets the system idle. Only one does. */
  isTaken = false
  /** The shortest idle time after which the test has failed without faults, s. */
  expiredS: number | undefined
  /** The idle times after which the test does not pass even without faults, so that they have got none; s. */
  readonly unsearchedS = new Set<number>()
  /** The places that the system has shown only while it idled, when no fault can act. */
  readonly unreached = new Set<string>()
  private oldestS = 0
  private awakeS = 0
  private timers = 0

  /** Call this for each run of the hunt. */
  note({ startS = 0, endS = 0, idle }: Recording): void {
    const ageS = startS + Math.max(0, endS) + (idle?.forS ?? 0)
    this.oldestS = Math.max(this.oldestS, ageS)
    this.awakeS = Math.max(this.awakeS, idle?.suspension ? startS + idle.atS + idle.suspension.afterS : ageS)
  }

  noteTimer(): void {
    this.timers++
  }

  summarize(): SystemAge {
    const { oldestS, awakeS, timers, expiredS, unreached, unsearchedS } = this
    return {
      oldestS: Math.round(oldestS),
      awakeS: Math.round(awakeS),
      timers,
      unreached: unreached.size,
      ...omitUndefined({ expiredS: expiredS && Math.round(expiredS) }),
      ...(unsearchedS.size > 0 && { unsearchedS: [...unsearchedS].map(Math.round).toSorted((a, b) => a - b) }),
    }
  }
}

const describeIdleTimes = (timesS: readonly number[]): string => `after ${formatList(timesS.map(formatAge))} of idling`

export const excuseAges = ({ unsearchedS = [] }: Partial<SystemAge> = {}): UsedExcuse => ({
  name: 'unsearched-age',
  count: unsearchedS.length,
  detail: describeIdleTimes(unsearchedS),
})

/** @example 'the system became 24 h old, but only 11 min without a suspension of all nodes' */
export const describeAge = ({ oldestS, awakeS, timers, unreached, expiredS, unsearchedS }: SystemAge): string =>
  [
    `the system became ${formatAge(oldestS)} old` +
      (awakeS < oldestS ? `, but only ${formatAge(awakeS)} without a suspension of all nodes` : ''),
    ...(timers > 0 ? [`calls began just before ${pluralize(timers, 'timer')}`] : []),
    ...(expiredS === undefined
      ? []
      : [`after ${formatAge(expiredS)}, the test fails by itself, so what has expired by then got no faults`]),
    ...(unsearchedS ? [`no faults at all ${describeIdleTimes(unsearchedS)}`] : []),
    ...(unreached > 0
      ? [`no faults at ${pluralize(unreached, 'request or sync', 'requests or syncs')} that only idling has shown`]
      : []),
  ].join('; ')
