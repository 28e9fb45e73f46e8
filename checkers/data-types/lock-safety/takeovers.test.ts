/** Compares the rule `never-free` with a simulated lock service, which knows whether its leases end. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { unlimited } from '../../core/checker.ts'
import { type EventInput, History } from '../../core/history/history.ts'
import { propertyRuns } from '../../testing/runs.ts'
import { listAnomalyTypes } from '../../testing/verdicts.ts'
import { lockSafetyChecker } from './index.ts'

const TTL_MS = 2000
const fates = ['releases', 'dies', 'loses-answer', 'renews'] as const

/** Each client tries the lock after a pause. At the end, one more client tries it for a minute. */
const simulate = (
  clients: readonly { fate: (typeof fates)[number]; pauseMs: number }[],
  expires: boolean,
  error?: string,
) => {
  const events: EventInput[] = []
  let [nowMs, takenUntil, isRenewed] = [0, -1, false]
  const call = (process: number, f: string, type: EventInput['type']): void => {
    const event = {
      process,
      f,
      time: ++nowMs * 1e6,
      value: f === 'acquire' ? { ttlMs: TTL_MS } : null,
    }
    events.push({ ...event, type: 'invoke' }, { ...event, type, ...(type === 'fail' && error && { error }) })
  }
  const last = Array.from({ length: 6 }, () => ({ fate: 'releases', pauseMs: 10_000 }) as const)
  for (const [process, { fate, pauseMs }] of [...clients, ...last].entries()) {
    nowMs += pauseMs
    const isFree = nowMs > takenUntil
    call(process, 'acquire', !isFree ? 'fail' : fate === 'loses-answer' ? 'info' : 'ok')
    if (!isFree) continue
    isRenewed = fate === 'renews'
    takenUntil = isRenewed || !expires ? Infinity : nowMs + TTL_MS
    if (fate === 'dies' || fate === 'releases') call(process, 'release', fate === 'dies' ? 'info' : 'ok')
    if (fate === 'releases') takenUntil = -1
  }
  return { history: History.from(events), isStuck: takenUntil === Infinity && !isRenewed }
}

test('a lock is never free exactly if a client that is gone keeps it', async () => {
  const client = fc.record({
    fate: fc.constantFrom(...fates),
    pauseMs: fc.constantFrom(0, 500, 3000, 40_000),
  })
  await fc.assert(
    fc.property(fc.array(client, { maxLength: 5 }), fc.boolean(), (clients, expires) => {
      const { history, isStuck } = simulate(clients, expires)
      expect(listAnomalyTypes(lockSafetyChecker(history, unlimited))).toEqual(isStuck ? ['never-free'] : [])
    }),
    { numRuns: propertyRuns(500) },
  )
})

test('the verdict is unknown if the acquires failed with errors, because the service may have been down', () => {
  const { history } = simulate(
    [
      { fate: 'releases', pauseMs: 0 },
      { fate: 'dies', pauseMs: 0 },
    ],
    false,
    'no route',
  )
  expect(lockSafetyChecker(history, unlimited)).toMatchObject({
    valid: 'unknown',
    reason: expect.stringContaining('no acquire got the lock'),
  })
})
