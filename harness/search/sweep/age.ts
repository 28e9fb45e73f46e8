/** How old the system has become in a hunt, and what its age has kept the search from trying. */
import { formatAge } from '../../../checkers/run/expiry.ts'
import type { SystemAge } from '../../../results/archive/documents.ts'
import { omitUndefined } from '../../../results/defined.ts'
import { pluralize } from '../../../results/report/text.ts'
import type { Recording } from '../../plugin/recording.ts'

export class AgeLog {
  /** Set once a configuration lets the system idle. Only one does. */
  isTaken = false
  /** The shortest idle time after which the test has failed without faults, s. */
  expiredS: number | undefined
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
    const { oldestS, awakeS, timers, expiredS, unreached } = this
    return {
      oldestS: Math.round(oldestS),
      awakeS: Math.round(awakeS),
      timers,
      unreached: unreached.size,
      ...omitUndefined({ expiredS: expiredS && Math.round(expiredS) }),
    }
  }
}

/** @example 'age: the system became 24 h old, but only 11 min without a suspension of all nodes' */
export const describeAge = ({ oldestS, awakeS, timers, unreached, expiredS }: SystemAge): string =>
  [
    `age: the system became ${formatAge(oldestS)} old` +
      (awakeS < oldestS ? `, but only ${formatAge(awakeS)} without a suspension of all nodes` : ''),
    ...(timers > 0 ? [`calls began just before ${pluralize(timers, 'timer')}`] : []),
    ...(expiredS === undefined
      ? []
      : [`after ${formatAge(expiredS)}, the test fails by itself, so what has expired by then got no faults`]),
    ...(unreached > 0
      ? [`no faults at ${pluralize(unreached, 'request or sync', 'requests or syncs')} that only idling has shown`]
      : []),
  ].join('; ')
