/**
 * Finds out whether a violation that time alone causes is meant. A cart that expires and a cleanup that deletes paid
 * orders look alike, so the test or the system must have said that something has a lifetime. That thing alone, once it
 * is old, must then break the same rule.
 */
import type { History, Operation } from '../../checkers/core/history/history.ts'
import { readHttpStatus } from '../../checkers/core/operation-errors.ts'
import { findPhaseStart } from '../../checkers/run/phases.ts'
import type { RunRecord } from '../../results/contracts/run.ts'
import type { PlannedCall } from '../../results/contracts/schedule.ts'
import type { Plan } from '../plugin/workload.ts'
import { ask, type Experiment } from './experiments.ts'
import type { Executed } from './references.ts'

export type Lifetimes = Pick<Plan, 'mayLogIn' | 'expiring' | 'keepsClients'>

/** Finds a field of JSON such as `ttl`, `ttlMs`, `expires_in`, `holdExpiresAt` or `valid_until` that has a value. */
const LIFETIME_FIELD = /"(?:(?:\w{1,30}_)?ttl|\w{0,30}expire(?!d)|max_?age|valid_?until)\w{0,20}":(?!null|false)/i
/** A limit that is reached is one for a window of time. */
const TOO_MANY_REQUESTS = 429
const SAMPLE_S = 3
const WARM_UP_S = 0.01
/** Two ages that are closer than this may differ only by the time that the end of a run takes; s. */
const MARGIN_S = 150

/** The kinds of calls whose effect has a lifetime, by the word of the test, of their input or of an answer. */
export const listExpiring = (history: History, { expiring = [], keepsClients }: Lifetimes): ReadonlySet<string> => {
  const kinds = new Set(expiring)
  // What a client holds through its connection ends when the clients disconnect for the idle time.
  for (const { invoke, completion } of history.operations())
    if (keepsClients || LIFETIME_FIELD.test(JSON.stringify([invoke.value, completion?.value]))) kinds.add(invoke.f)
  return kinds
}

/** A few calls may stay within a limit, so the workload runs at its full rate. */
const askForLimits = (run: RunRecord): Experiment<Executed, readonly string[]> =>
  ask({
    run: { ...run, faults: [], timeLimitS: SAMPLE_S, schedule: { start: 'idle', episodes: [] } },
    purpose: 'the workload without faults, to see which calls have a rate limit',
    read: ({ history }: Executed) => {
      const isLimited = ({ outcome, completion }: Operation): boolean =>
        outcome === 'fail' && readHttpStatus(completion!.error ?? `${completion!.value}`) === TOO_MANY_REQUESTS
      return [...new Set([...history.operations()].filter(isLimited).map(({ invoke }) => invoke.f))]
    },
  })

/** A warm start makes calls too, and these get old. This plans one of each kind, so that a run can leave them out. */
const spellOutWarmStart = (run: RunRecord, history: History): RunRecord => {
  const { start, calls = [], idle } = run.schedule
  if (start !== 'warm') return run
  const mainNs = findPhaseStart(history, 'main') ?? 0
  const kinds = new Set([...history.operations()].flatMap(({ invoke }) => (invoke.time < mainNs ? [invoke.f] : [])))
  const lastId = Math.max(0, ...calls.map(({ choices }) => choices?.id ?? 0))
  const first = [...kinds].map((f, nth) => ({ at: 0, thread: 0, f, value: null, choices: { id: lastId + 1 + nth } }))
  const later = <T extends { readonly at: number }>(one: T): T => ({ ...one, at: one.at + WARM_UP_S })
  return {
    ...run,
    schedule: { ...run.schedule, start: 'idle', idle: later(idle!), calls: [...first, ...calls.map(later)] },
  }
}

interface AgedResult {
  readonly violated: readonly string[]
  /** Whether calls have stopped working in the way of a login or a certificate that has expired. */
  readonly hasLostAccess: boolean
}

interface Suspicion {
  /** The run with its calls in turn, without faults, and with the idle time that shows the violations. */
  readonly older: RunRecord
  readonly violated: readonly string[]
  /** That of the run under suspicion. */
  readonly history: History
  readonly lifetimes: Lifetimes
  execute(run: RunRecord): Experiment<Executed, AgedResult>
}

/** A read without its login may find nothing, which looks like a loss. But both then begin at the same age. */
function* beginsWithLostAccess({ older, execute }: Suspicion, name: string): Experiment<Executed, boolean> {
  const idle = older.schedule.idle!
  function* observe(forS: number) {
    const result = yield* execute({ ...older, schedule: { ...older.schedule, idle: { ...idle, for: forS } } })
    return { isViolated: result.violated.includes(name), isLost: result.hasLostAccess }
  }
  for (let [lowS, highS] = [0, idle.for]; highS - lowS > 2 * MARGIN_S;) {
    const middleS = Math.round((lowS + highS) / 2)
    const { isViolated, isLost } = yield* observe(middleS)
    if (isViolated !== isLost) {
      const later = yield* observe(middleS + MARGIN_S)
      return later.isViolated === later.isLost
    }
    if (isLost) highS = middleS
    else lowS = middleS
  }
  return true
}

function* removeExplained(suspicion: Suspicion, hasLostAccess: boolean): Experiment<Executed, readonly string[]> {
  const { older, history, execute } = suspicion
  let left = suspicion.violated
  if (left.length === 0) return left
  const expiring = listExpiring(history, suspicion.lifetimes)
  const { calls = [], idle } = older.schedule
  const executeWith = (keeps: (call: PlannedCall) => boolean) =>
    execute({ ...older, schedule: { ...older.schedule, calls: calls.filter(keeps) } })
  const old = new Set(calls.filter(({ at }) => at < idle!.at))

  // No idempotency key and no count of calls is kept for ever, and it is schism that has chosen to go on so late.
  const again = calls.filter((call) => !old.has(call) && old.values().some(({ f }) => f === call.f))
  const limited = again.length > 0 ? yield* askForLimits(older) : []
  const oldIds = new Set(old.values().flatMap(({ choices }) => (choices ? [choices.id] : [])))
  const late = new Set(again.filter(({ f, choices }) => limited.includes(f) || oldIds.has(choices?.id ?? 0)))
  if (late.size > 0) {
    const { violated } = yield* executeWith((call) => !late.has(call))
    left = left.filter((name) => violated.includes(name))
  }

  const hasOldEffects = old.values().some(({ f }) => expiring.has(f))
  if (left.length === 0 || !(hasLostAccess || hasOldEffects)) return left
  const onlyNew = yield* executeWith((call) => !old.has(call))
  for (const name of hasLostAccess ? left : []) {
    const isOfLogin =
      onlyNew.violated.includes(name) || (onlyNew.hasLostAccess && (yield* beginsWithLostAccess(suspicion, name)))
    if (isOfLogin) left = left.filter((other) => other !== name)
  }
  if (left.length === 0 || !hasOldEffects) return left
  const { violated } = yield* executeWith((call) => (old.has(call) ? expiring.has(call.f) : !late.has(call)))
  return left.filter((name) => !violated.includes(name) || onlyNew.violated.includes(name))
}

/** Returns those of the violated checkers that no lifetime explains. */
export function* keepUnexplained(suspicion: Suspicion): Experiment<Executed, readonly string[]> {
  if (suspicion.violated.length === 0) return []
  const older = spellOutWarmStart(suspicion.older, suspicion.history)
  const { violated, hasLostAccess } = yield* suspicion.execute(older)
  // A variant that passes proves something only if this run does not.
  const repeated = suspicion.violated.filter((name) => violated.includes(name))
  const left = yield* removeExplained({ ...suspicion, older, violated: repeated }, hasLostAccess)
  return suspicion.violated.filter((name) => left.includes(name) || !repeated.includes(name))
}
