import { expect, test } from 'vitest'
import { wallTime } from '../../base/clock.ts'
import type { Engine } from '../shared/engine/engine.ts'
import { toEngineTime } from './engine-time.ts'

const HOUR_MS = 3_600_000

const measure = async (aheadMs: number): Promise<number> => {
  const info = async () => ({ SystemTime: new Date(wallTime().getTime() + aheadMs).toISOString() })
  const now = wallTime()
  return (await toEngineTime({ info } as unknown as Engine, now)).getTime() - now.getTime()
}

test('a time converted to the engine’s clock may be slightly early, but is never late', async () => {
  expect(await measure(0)).toBe(0)
  for (const aheadMs of [HOUR_MS, -HOUR_MS]) {
    const found = await measure(aheadMs)
    expect(found).toBeLessThanOrEqual(aheadMs)
    expect(found).toBeGreaterThan(aheadMs - 60_000)
  }
})
