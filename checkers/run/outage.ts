/**
 * Excuses anomalies that an outage may have caused. An outage is a period in which schism had no contact with its
 * containers, so even a correct system looks dead. Missing answers and missed deadlines then prove nothing, but wrong
 * answers are still violations.
 */
import type { Anomaly, Checker } from '../core/checker.ts'
import type { History } from '../core/history/history.ts'
import { findObservations, type TimedObservation } from '../shared/fault-events.ts'
import { formatTime } from '../shared/format.ts'
import { findPhaseStart } from './phases.ts'
import { isCompletedBefore } from './tolerance.ts'

type Outage = TimedObservation<'outage'>

/** Whether an outage may have caused an anomaly. */
type MayCause = (outage: Outage, anomaly: Anomaly, history: History) => boolean

/**
 * An exit up to this long (ns) before contact was lost for good is blamed on Docker. When Docker shuts down, it first
 * stops its containers, with a default grace period of 15 s.
 */
const SHUTDOWN_NS = 20e9

const getOutageStart = ({ time, forMs }: Outage): number => time - forMs * 1e6

const rules = {
  /** Any outage may explain a failed check of progress, recovery or latency. */
  liveness: () => true,
  exits: (outage, { time = 0 }) => outage.isFinal === true && time >= getOutageStart(outage) - SHUTDOWN_NS,
  /**
   * An outage may explain an anomaly in the final reads, because it uses up the limited time that replicas get to
   * converge.
   */
  'final reads': (outage, anomaly, history) => {
    const finalAt = findPhaseStart(history, 'final')
    return finalAt !== undefined && outage.time > finalAt && !isCompletedBefore(anomaly, finalAt, history)
  },
} satisfies Record<string, MayCause>

/**
 * Wraps a checker to drop the anomalies that an outage may have caused. If no anomaly remains, the verdict is unknown.
 */
export const excuseOutages = (evidence: keyof typeof rules, check: Checker): Checker =>
  Object.assign<Checker, Checker>((history, limits) => {
    const verdict = check(history, limits)
    if (verdict.valid !== false) return verdict
    const outages = findObservations(history, 'outage')
    const findCause = (anomaly: Anomaly) => outages.find((outage) => rules[evidence](outage, anomaly, history))
    const [first, ...rest] = verdict.anomalies.filter((one) => findCause(one) === undefined)
    if (first !== undefined) return { ...verdict, anomalies: [first, ...rest] }
    const [anomaly] = verdict.anomalies
    const when = formatTime(Math.max(0, getOutageStart(findCause(anomaly)!)))
    const reason = `schism had no contact or only slow contact with the containers from ${when}, which may explain this: ${anomaly.summary}`
    return { valid: 'unknown', code: 'lost-contact', reason }
  }, check)
