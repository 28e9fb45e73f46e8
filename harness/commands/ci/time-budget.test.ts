import { setTimeout as sleep } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { TimeBudget } from './time-budget.ts'

test('repeating violations does not increase the needed budget', async () => {
  const timeBudget = new TimeBudget()
  const needed = () => timeBudget.neededMs([], () => 1)
  timeBudget.endRequiredCases()
  const before = needed()
  await sleep(5)
  expect(needed()).toBe(before)
})
