import { expect, test } from 'vitest'
import { LogDrain } from './log-drain.ts'

/** An engine that keeps the lines in `kept`, each with its time in ms. */
const drainOf = (kept: [number, string][], seen: string[] = []): LogDrain =>
  new LogDrain(
    'n1',
    async function* (sinceMs) {
      for (const [ms, text] of kept) if (ms >= sinceMs) yield Buffer.from(`${new Date(ms).toISOString()} ${text}\n`)
    },
    (text) => seen.push(text),
  )

test('each line arrives once, also one that the engine drops later or has stored out of order', async () => {
  const kept: [number, string][] = [
    [500, 'a'],
    [2001, 'c'],
    [1999, 'b'],
  ]
  const seen: string[] = []
  const drain = drainOf(kept, seen)
  await drain.readUntil(2000)
  kept.shift()
  kept.push([2002, 'd'])
  await drain.finish()
  expect(seen.join('')).toBe('a\nb\nc\nd\n')
})

test('a slice that is as large as what the engine keeps is reported', async () => {
  await expect(drainOf([[1, 'x'.repeat(2 ** 25)]]).finish()).rejects.toThrow('n1 printed so fast')
})
