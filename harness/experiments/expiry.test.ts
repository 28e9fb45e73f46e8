/** Made-up systems say which checkers each run troubles. */
import { describe, expect, test } from 'vitest'
import type { Verdict } from '../../checkers/core/checker.ts'
import { History } from '../../checkers/core/history/history.ts'
import { excuseLongTimes } from '../../checkers/run/expiry.ts'
import type { Observation } from '../../checkers/shared/fault-events.ts'
import { testExcuse } from '../../checkers/testing/excuses.ts'
import { buildRunHistory, observationEvents } from '../../checkers/testing/run-histories.ts'
import type { Reason } from '../../results/contracts/outcome.ts'
import type { RunRecord } from '../../results/contracts/run.ts'
import type { Schedule } from '../../results/contracts/schedule.ts'
import { makeVerdictRecord } from '../judge/record.ts'
import { Experiments } from './experiments.ts'
import { observeExpiry } from './expiry.ts'
import type { Executed } from './references.ts'

const BROKEN: Verdict = { valid: false, anomalies: [{ type: 'wrong', summary: 'it is gone', ops: [] }] }
const REFUSED: Verdict = { valid: 'unknown', code: 'stopped-working', reason: 'all calls are refused' }
const LIMITED = History.from([
  { process: 0, node: 'api', f: 'order', value: null, time: 0, type: 'invoke' },
  { process: 0, node: 'api', f: 'order', value: 'POST /orders: 429', time: 1, type: 'fail' },
])
const toCall = (f: string, at: number, id: number) => ({ at, thread: 0, f, value: null, choices: { id } })
/** The system idles at 1 s. The last order repeats the first. */
const CALLS = [toCall('cart', 0.1, 1), toCall('order', 0.2, 2), toCall('order', 1.2, 3), toCall('order', 1.3, 2)]
const FAULT = { at: 1.1, for: 1, fault: 'kill', plan: {} }

interface Settings {
  readonly checker?: string
  readonly forS?: number
  readonly isSuspended?: boolean
  readonly mayLogIn?: boolean
  readonly expiring?: readonly string[]
  readonly isRefused?: boolean
  readonly reasons?: readonly Reason[]
  /** Whether another invariant is about carts, which expire after half an hour. */
  readonly hasCarts?: boolean
  /** From this idle time on, all calls are refused; s. */
  readonly loginS?: number
  /** Whether orders get a 429 at the full rate. */
  readonly hasLimit?: boolean
  /** Whether a run without a suspension reaches its limit of system calls. */
  readonly isBusy?: boolean
}

/** Returns the verdict of a run with a fault that has troubled one checker. */
const judge = async (fails: (schedule: Schedule & { readonly idleS: number }) => boolean, settings: Settings = {}) => {
  const { checker = 'actions', forS = 3600, isSuspended, mayLogIn = false, isRefused = false, reasons = [] } = settings
  const suspension = isSuspended && { suspension: { afterS: 100, forS: forS - 200 } }
  const stopped = { replica: 'api', attempts: 9, successes: 0 }
  const actions = [
    { ...stopped, action: 'buy', isRefused },
    { ...stopped, action: 'look', hasOldInputs: true },
    { ...stopped, action: 'return', hasOldInputs: true, isUnsent: true, isRefused: true },
  ]
  const seen: Observation[] = [
    { kind: 'idle', atS: 1, forS, timers: [], ...suspension },
    { kind: 'action-probe', actions },
  ]
  const toHistory = (all: readonly Observation[]) => buildRunHistory(...all.map((one) => observationEvents(forS, one)))
  const toResult = (isBroken: boolean, idleS = forS): Executed => ({
    verdict: makeVerdictRecord('', {
      [checker]: isBroken ? BROKEN : { valid: true },
      ...(idleS > (settings.loginS ?? Infinity) && { 'run-recovery': REFUSED }),
      carts: settings.hasCarts && idleS > 1800 ? BROKEN : { valid: true },
    }),
    history: toHistory(seen),
    reasons,
  })
  const schedule = { episodes: [FAULT], calls: CALLS, idle: { at: 1, for: forS } }
  const run = { backend: 'virtual-time', schedule } as unknown as RunRecord
  const evidence = await new Experiments<Executed>().conduct(
    observeExpiry(run, toResult(true), { mayLogIn, expiring: settings.expiring ?? [] }),
    async ({ schedule }) => {
      if (schedule.calls === undefined) return { ...toResult(false), ...(settings.hasLimit && { history: LIMITED }) }
      const idleS = schedule.idle?.for ?? 0
      const isCutOff = settings.isBusy && schedule.idle?.staysAwake
      const result = toResult(fails({ ...schedule, idleS }), idleS)
      return isCutOff ? { ...result, reasons: [{ code: 'abandoned', message: '' }] } : result
    },
  )
  const verdict = excuseLongTimes(checker, BROKEN, toHistory([...seen, ...evidence]))
  return verdict.excuses?.[0]?.name ?? verdict.valid
}

const afterHalfAnHour = ({ idleS }: { readonly idleS: number }): boolean => idleS > 1800

/** A system that deletes the effects of these calls after half an hour. */
const deleting =
  (f: string) =>
  (plan: Schedule & { readonly idleS: number }): boolean =>
    afterHalfAnHour(plan) && plan.calls!.some((call) => call.f === f && call.at < 1)

const ordersTwice = (plan: Schedule & { readonly idleS: number }): boolean =>
  deleting('order')(plan) && plan.calls!.some(({ at }) => at > 1)

describe('a violation that time alone causes is excused', () => {
  test('if the old login causes it', async () => {
    expect(await judge(afterHalfAnHour, { mayLogIn: true })).toBe('expired')
  })

  test('if reads find nothing from the age at which the login expires', async () => {
    expect(await judge(deleting('order'), { checker: 'orders', mayLogIn: true, loginS: 1800 })).toBe('expired')
  })

  test('if the window of a rate limit has passed', async () => {
    expect(await judge(ordersTwice, { hasLimit: true })).toBe('expired')
  })

  test('if an effect with a lifetime causes it', async () => {
    expect(await judge(deleting('cart'), { expiring: ['cart'] })).toBe('expired')
  })

  test('if schism has repeated a call after its idempotency key is gone', async () => {
    const repeats = ({ calls }: Schedule) => calls!.filter(({ choices }) => choices!.id === 2).length === 2
    expect(await judge((plan) => afterHalfAnHour(plan) && repeats(plan))).toBe('expired')
  })
})

testExcuse('expired', 'a cleanup that deletes orders', () => judge(deleting('order')))
testExcuse('expired', 'such a cleanup beside a login and carts that expire', () =>
  judge(deleting('order'), { mayLogIn: true, expiring: ['cart'] }),
)
testExcuse('expired', 'such a cleanup beside a rate limit', () => judge(deleting('order'), { hasLimit: true }))
testExcuse('expired', 'such a cleanup long after the login has expired', () =>
  judge(deleting('order'), { checker: 'orders', mayLogIn: true, loginS: 600 }),
)
testExcuse('expired', 'a number that is given again after an hour', () => judge(ordersTwice))
testExcuse('expired', 'a cleanup that deletes what the setup has made, while all calls work', () =>
  judge(afterHalfAnHour, { checker: 'total', mayLogIn: true }),
)
testExcuse('expired', 'wrong answers after an hour, also without any old cart', () =>
  judge(afterHalfAnHour, { expiring: ['cart'] }),
)

testExcuse('expired', 'a cache that is wrong only just after an entry has expired', () =>
  judge(({ idleS }) => idleS >= 3600 && idleS < 3636),
)
testExcuse('expired', 'a renewal that a fault breaks', () => judge(({ episodes }) => episodes.length > 0))
testExcuse('expired', 'a renewal that races with another', () => judge(({ idleS, inTurn }) => idleS > 1800 && !inTurn))
testExcuse('expired', 'such a race beside carts that expire', () =>
  judge(({ idleS, inTurn }) => idleS > 1800 && !inTurn, { hasCarts: true }),
)
testExcuse('expired', 'a system that is wrong at any age', () => judge(() => true))
testExcuse('expired', 'a crash with age', () => judge(afterHalfAnHour, { checker: 'run-processes' }))

test('there is no verdict if the older run does not end', async () => {
  expect(await judge(afterHalfAnHour, { reasons: [{ code: 'abandoned', message: '' }] })).toBe('unknown')
})

test.each([
  ['errors without a login are an outage', {}, false],
  ['refusals may come from a token in the headers', { isRefused: true }, 'expired'],
  ['errors may come from the login of the setup', { mayLogIn: true }, 'expired'],
  ['errors after a day may come from a certificate', { forS: 86_400 }, 'expired'],
])('if all calls fail in an old system, %s', async (_, settings, expected) => {
  expect(await judge(afterHalfAnHour, { checker: 'run-recovery', ...settings })).toBe(expected)
})

const SUSPENDED = { checker: 'run-processes', isSuspended: true }

test('a node that ends after any suspension, and never without one, is excused', async () => {
  expect(await judge(({ idle }) => idle !== undefined && !idle.staysAwake, SUSPENDED)).toBe('suspended')
})

test('there is no verdict if no run gets that old without a suspension', async () => {
  const failsOnlyIfOld = ({ idle }: Schedule): boolean => idle !== undefined && !idle.staysAwake
  expect(await judge(failsOnlyIfOld, { ...SUSPENDED, isBusy: true })).toBe('unknown')
})

testExcuse('suspended', 'a timer that crashes its node after half an hour', () => judge(afterHalfAnHour, SUSPENDED))
testExcuse('suspended', 'a crash after a day, which no run reaches awake', () =>
  judge(({ idleS, idle }) => idleS >= 86_400 && !idle?.staysAwake, { ...SUSPENDED, forS: 86_400 }),
)
