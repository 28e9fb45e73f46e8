/**
 * Finds out whether the system is to blame for what has gone wrong after an idle time. It is, unless the same calls,
 * one at a time and without faults, also go wrong after a longer idle time, and pass without one. What is meant to
 * expire stays expired. A violation also needs a lifetime that explains it (`lifetimes.ts`).
 *
 * No system is meant to crash with age, or to fail all its calls. But a suspension may cause that, so it counts only if
 * a run shows it that has not been suspended, or if another suspension does no harm.
 */
import type { History } from '../../checkers/core/history/history.ts'
import { findIdleTime } from '../../checkers/run/expiry.ts'
import { listWorkingActions, readActionProbe } from '../../checkers/run/stopped-actions.ts'
import type { Observation } from '../../checkers/shared/fault-events.ts'
import { isLimitOfBackend, isSuspicious, outcomeOfReason, type ReasonCode } from '../../results/contracts/outcome.ts'
import type { RunRecord, VerdictRecord } from '../../results/contracts/run.ts'
import type { Schedule } from '../../results/contracts/schedule.ts'
import { withoutFaults } from './control.ts'
import { ask, type Experiment } from './experiments.ts'
import { keepUnexplained, type Lifetimes } from './lifetimes.ts'
import type { Executed } from './references.ts'

/** These checkers read what the nodes say about themselves. */
const SELF_REPORTS = ['run-processes', 'run-logs', 'run-assertions']
const LIVENESS = 'run-recovery'
/** It reads the assertions in a test's actions. */
const ASSERTIONS = 'actions'
const FAULT_EFFECTS = 'run-faults'
/** Beside the suspicious codes, these say that calls have stopped working. */
const FAILURES: readonly ReasonCode[] = ['not-recovered', 'no-final-reads', 'too-few-operations']
/** Certificates are issued for whole days, and all calls fail once one has expired. */
const MIN_CERTIFICATE_LIFE_S = 12 * 3600
/** About half a minute of the processor. */
const MAX_AWAKE_CALLS = 2_000_000

/** The checkers that have found something wrong. */
const listTroubled = ({ anomalies, reasons }: VerdictRecord): readonly string[] => [
  ...anomalies.map(({ checker }) => checker),
  ...reasons.flatMap((one) => (isSuspicious(one) || FAILURES.includes(one.code) ? (one.checker ?? []) : [])),
]

const readResult = ({ verdict, history, reasons }: Executed) => ({
  troubled: listTroubled(verdict),
  passed: Object.keys(verdict.checkers).filter((name) => verdict.checkers[name]!.valid === true),
  violated: verdict.anomalies.map(({ checker }) => checker),
  working: listWorkingActions(history) ?? [],
  hasEnded: !reasons.some((one) => isLimitOfBackend(one) || outcomeOfReason(one) !== 'unknown'),
})

const withIdle = (run: RunRecord, idle: Schedule['idle']): RunRecord => {
  const { idle: _, ...schedule } = run.schedule
  return { ...run, schedule: { ...schedule, ...(idle && { idle }) } }
}

/** Whether the actions that no longer work end in errors, one of them although its inputs are new. */
const failsWithErrors = (history: History): boolean => {
  const stopped = readActionProbe(history)?.filter(({ successes, isUnsent }) => successes === 0 && !isUnsent)
  return stopped === undefined || (stopped.every((one) => !one.isRefused) && stopped.some((one) => !one.hasOldInputs))
}

/** Returns those of the checkers whose failure needs no suspension; undefined if no run gets that old awake. */
function* keepIndependent(
  run: RunRecord,
  checkers: readonly string[],
): Experiment<Executed, readonly string[] | undefined> {
  const idle = run.schedule.idle!
  const shorter = withIdle(run, { ...idle, for: Math.round(0.9 * idle.for) })
  const sooner = yield* ask({ run: shorter, purpose: 'the same run with less idle time', read: readResult })
  const doubtful = checkers.filter((name) => sooner.troubled.includes(name))
  if (doubtful.length === 0) return checkers
  const awake = withIdle(run, { ...idle, staysAwake: true })
  const { troubled, hasEnded } = yield* ask({
    run: { ...awake, schedule: { ...awake.schedule, maxSystemCalls: MAX_AWAKE_CALLS } },
    purpose: 'the same run without a suspension',
    // It is too costly for each candidate of the minimizer.
    key: [run.userSystem ?? run.system, run.seed, run.options, doubtful, Math.round(Math.log2(idle.for))],
    // A run that has reached its limit has no final phase, which says nothing against the system.
    read: ({ verdict, reasons }) => ({
      hasEnded: reasons.length === 0,
      troubled: listTroubled(reasons.length === 0 ? verdict : { ...verdict, reasons: [] }),
    }),
  })
  const blamed = checkers.filter((name) => !doubtful.includes(name) || troubled.includes(name))
  return hasEnded || blamed.length > 0 ? blamed : undefined
}

const askOlder = (run: RunRecord) =>
  ask({ run, purpose: 'the calls one at a time, without faults and with more idle time', read: readResult })

/** Returns what the history must record. That is nothing if the verdict stands. */
export function* observeExpiry(
  run: RunRecord,
  { verdict, history }: Pick<Executed, 'verdict' | 'history'>,
  lifetimes: Lifetimes,
): Experiment<Executed, Observation[]> {
  const [idle, idled, troubled] = [run.schedule.idle, findIdleTime(history), listTroubled(verdict)]
  if (idle === undefined || idled === undefined || troubled.length === 0) return []
  if (!idled.suspension && troubled.some((name) => SELF_REPORTS.includes(name))) return []
  const open = Object.keys(verdict.checkers).filter(
    (name) => verdict.checkers[name]!.valid !== true && name !== FAULT_EFFECTS,
  )
  const calm = withoutFaults({ ...run, schedule: { ...run.schedule, inTurn: true } })
  const olderRun = withIdle(calm, { ...idle, for: Math.round(1.25 * idle.for) + 60 })
  const older = yield* askOlder(olderRun)
  if (!older.hasEnded) return [{ kind: 'expiry', cause: 'unknown', checkers: open }]
  if (older.troubled.length === 0) return []
  const young = yield* ask({
    run: withIdle(calm, undefined),
    purpose: 'the same calls one at a time, without faults or idle time',
    read: readResult,
  })
  if (older.troubled.every((name) => young.troubled.includes(name))) return []
  const hasOldLogin = lifetimes.mayLogIn === true && !idle.beforeSetup
  const isOutage = !hasOldLogin && idle.for < MIN_CERTIFICATE_LIFE_S && failsWithErrors(history)
  const isViolated = (name: string): boolean => verdict.checkers[name]!.valid === false
  const failures = troubled.filter((name) => SELF_REPORTS.includes(name) || (name === LIVENESS && isOutage))
  // Carts that expire do not excuse the violation of another invariant, which time alone leaves intact.
  const isUnrelated = (name: string): boolean =>
    isViolated(name) && older.passed.includes(name) && !failures.includes(name)
  const checkers = open.filter((name) => !young.troubled.includes(name) && !isUnrelated(name))
  const undeclared = yield* keepUnexplained({
    older: olderRun,
    violated: checkers.filter((name) => isViolated(name) && name !== LIVENESS && !failures.includes(name)),
    history,
    lifetimes,
    *execute(other) {
      const { troubled, violated } = yield* askOlder(other)
      const hasLostAccess = hasOldLogin
        ? troubled.some((name) => name === LIVENESS || name === ASSERTIONS || !violated.includes(name))
        : troubled.includes(LIVENESS) && !isOutage
      return { violated, hasLostAccess }
    },
  })
  const suspects = [...failures, ...undeclared]
  const blamed = idled.suspension && suspects.length > 0 ? yield* keepIndependent(run, suspects) : suspects
  if (blamed === undefined) return [{ kind: 'expiry', cause: 'unknown', checkers: open }]
  if (blamed.includes(LIVENESS)) return [{ kind: 'young-control', working: young.working }]
  if (blamed.some((name) => undeclared.includes(name)))
    return [{ kind: 'expiry', cause: 'undeclared', checkers: undeclared }]
  return blamed.length > 0 ? [] : [{ kind: 'expiry', cause: suspects.length > 0 ? 'suspension' : 'time', checkers }]
}
