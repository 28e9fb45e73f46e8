import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { conclusionFromReason, deriveConclusion, exitCodeOf, reasonCodes, VALID, VIOLATION } from './outcome.ts'

const reasons = fc.array(fc.record({ code: fc.constantFrom(...reasonCodes), message: fc.string() }))
const conclusions = fc.array(fc.tuple(reasons, fc.boolean()).map((args) => deriveConclusion(...args)))

test('the exit code is that of the worst conclusion, in the documented order', () => {
  const worstFirst = [
    [VIOLATION, 1],
    [conclusionFromReason('interrupted', ''), 130],
    [conclusionFromReason('bug', ''), 255],
    [conclusionFromReason('usage', ''), 254],
    [conclusionFromReason('not-ready', ''), 253],
    [conclusionFromReason('out-of-time', ''), 2],
    [VALID, 0],
  ] as const
  for (const [at, [, code]] of worstFirst.entries())
    expect(
      exitCodeOf(
        worstFirst
          .slice(at)
          .map(([one]) => one)
          .toReversed(),
      ),
    ).toBe(code)
})

test('the exit code is not 0 if nothing was checked, or if any conclusion has a reason', () => {
  expect(exitCodeOf([])).toBe(2)
  for (const code of reasonCodes) expect(exitCodeOf([VALID, conclusionFromReason(code, '')])).not.toBe(0)
})

test('the exit code is 1 exactly if there is a violation', async () => {
  await fc.assert(
    fc.property(conclusions, (some) => {
      expect(exitCodeOf(some) === 1).toBe(some.some(({ outcome }) => outcome === 'violation'))
    }),
  )
})

test('the wording of a reason changes neither the outcome nor the exit code', async () => {
  await fc.assert(
    fc.property(reasons, fc.string(), (some, message) => {
      const [before, after] = [deriveConclusion(some), deriveConclusion(some.map((one) => ({ ...one, message })))]
      expect([after.outcome, exitCodeOf([after])]).toEqual([before.outcome, exitCodeOf([before])])
    }),
  )
})
