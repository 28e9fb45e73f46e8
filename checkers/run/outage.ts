/**
 * While the controller has no contact with its containers, a correct system looks dead. In a run with such an outage,
 * anomalies that depend on missing answers or on a deadline prove nothing. Wrong answers are still violations.
 */
import type { Anomaly, Checker } from '../core/checker.ts'
import type { History } from '../core/history/history.ts'
import { findObservations, type TimedObservation } from '../shared/fault-events.ts'
import { formatTime } from '../shared/format.ts'
import { findPhase } from './phases.ts'
import { completedBefore } from './tolerance.ts'

type Outage = TimedObservation<'outage'>

/** Whether an outage may have caused an anomaly. */
type MayCause = (outage: Outage, anomaly: Anomaly, history: History) => boolean

/**
 * When Docker shuts down it stops its containers, so their exits may be reported up to this long (ns) before contact is
 * lost. Its default grace period is 15 s.
 */
const SHUTDOWN_NS = 20e9

const beginOf = ({ time, forMs }: Outage): number => time - forMs * 1e6

const rules = {
  /** For progress, recovery and latency. */
  liveness: () => true,
  exits: (outage, { time = 0 }) => outage.isFinal === true && time >= beginOf(outage) - SHUTDOWN_NS,
  /** Final reads wait a limited time for replicas to converge, and an outage uses up part of that time. */
  'final reads': (outage, anomaly, history) => {
    const finalAt = findPhase(history, 'final')
    return (
      finalAt !== undefined && outage.time > finalAt && !completedBefore(anomaly, finalAt, history)
    )
  },
} satisfies Record<string, MayCause>

/** Makes a checker answer unknown if outages may have caused all its anomalies. */
export const exceptOutages = (evidence: keyof typeof rules, check: Checker): Checker =>
  Object.assign<Checker, Checker>((history, limits) => {
    const verdict = check(history, limits)
    if (verdict.valid !== false) return verdict
    const outages = findObservations(history, 'outage')
    const findCause = (anomaly: Anomaly) =>
      outages.find((outage) => rules[evidence](outage, anomaly, history))
    const [first, ...rest] = verdict.anomalies.filter((one) => findCause(one) === undefined)
    if (first !== undefined) return { ...verdict, anomalies: [first, ...rest] }
    const [anomaly] = verdict.anomalies
    const when = formatTime(Math.max(0, beginOf(findCause(anomaly)!)))
    const reason = `schism had no contact or only slow contact with the containers from ${when}, which may explain this: ${anomaly.summary}`
    return { valid: 'unknown', code: 'lost-contact', reason }
  }, check)
