/**
 * Finds out whether a violation that time alone causes is meant. A cart that expires and a cleanup that deletes paid
 * orders look alike, so the test or the system must have said that something has a lifetime. That thing alone, once it
 * is old, must then break the same rule.
 */
import type { History } from '../../checkers/core/history/history.ts'
import { readHttpStatus } from '../../checkers/core/operation-errors.ts'
import type { RunRecord } from '../../results/contracts/run.ts'
import type { PlannedCall } from '../../results/contracts/schedule.ts'
import type { Plan } from '../plugin/workload.ts'
import type { Experiment } from './experiments.ts'
import type { Executed } from './references.ts'

export type Lifetimes = Pick<Plan, 'mayLogIn' | 'expiring' | 'keepsClients'>

/** Finds a field of JSON such as `ttl`, `ttlMs`, `expires_in`, `holdExpiresAt` or `valid_until` that has a value. */
const LIFETIME_FIELD = /"(?:(?:\w{1,30}_)?ttl|\w{0,30}expire(?!d)|max_?age|valid_?until)\w{0,20}":(?!null|false)/i
/** A limit that is reached is one for a window of time. */
const TOO_MANY_REQUESTS = 429

/** The kinds of calls whose effect has a lifetime, by the word of the test, of their input or of an answer. */
export const listExpiring = (history: History, { expiring = [], keepsClients }: Lifetimes): ReadonlySet<string> => {
  const kinds = new Set(expiring)
  for (const { invoke, completion } of history.operations()) {
    const isLimited = readHttpStatus(completion?.error ?? '') === TOO_MANY_REQUESTS
    // What a client holds through its connection ends when the clients disconnect for the idle time.
    if (keepsClients || isLimited || LIFETIME_FIELD.test(JSON.stringify([invoke.value, completion?.value])))
      kinds.add(invoke.f)
  }
  return kinds
}

interface Suspicion {
  /** The run with its calls in turn, without faults, and with the idle time that shows the violations. */
  readonly older: RunRecord
  readonly violated: readonly string[]
  readonly expiring: ReadonlySet<string>
  /** Whether calls have stopped working in the way of a login or a certificate that has expired. */
  readonly hasLostAccess: boolean
  execute(run: RunRecord): Experiment<Executed, Readonly<Record<'passed' | 'violated', readonly string[]>>>
}

/** Returns those of the violated checkers that no lifetime explains. */
export function* keepUnexplained(suspicion: Suspicion): Experiment<Executed, readonly string[]> {
  const { older, expiring, hasLostAccess, execute } = suspicion
  const { calls = [], idle } = older.schedule
  const isOld = (call: PlannedCall): boolean => call.at < idle!.at
  const executeWith = (keeps: (call: PlannedCall) => boolean) =>
    execute({ ...older, schedule: { ...older.schedule, calls: calls.filter(keeps) } })

  let left = suspicion.violated
  // An idempotency key is not kept for ever, and it is schism that has chosen to repeat a call so late.
  const oldIds = new Set(calls.filter(isOld).flatMap(({ choices }) => choices?.id ?? []))
  const isLateRepeat = (call: PlannedCall): boolean => !isOld(call) && oldIds.has(call.choices?.id ?? 0)
  if (left.length > 0 && calls.some(isLateRepeat)) {
    const { violated } = yield* executeWith((call) => !isLateRepeat(call))
    left = left.filter((name) => violated.includes(name))
  }
  const hasOldEffects = calls.some((call) => isOld(call) && expiring.has(call.f))
  if (left.length === 0 || !(hasLostAccess || hasOldEffects)) return left

  const onlyNew = yield* executeWith((call) => !isOld(call))
  if (hasLostAccess) left = left.filter((name) => onlyNew.passed.includes(name))
  if (left.length === 0 || !hasOldEffects) return left
  const { violated } = yield* executeWith((call) => (isOld(call) ? expiring.has(call.f) : !isLateRepeat(call)))
  return left.filter((name) => !violated.includes(name) || onlyNew.violated.includes(name))
}
