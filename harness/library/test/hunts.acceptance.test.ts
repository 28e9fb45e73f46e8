/** Whole hunts of the example applications. Each takes minutes of a processor. */
import { beforeAll, describe, expect, test } from 'vitest'
import { createTestFolder } from '../../../results/testing/folders.ts'
import { createProject, readSteps, runGuideStep } from '../../testing/guide.ts'
import { installShop, recordShop, runInShop, SCHISM, SHOP_SEEDED_BUGS, SHOP_SUITES } from '../../testing/shop.ts'

test.each(SHOP_SEEDED_BUGS)(
  'a hunt finds that $bug breaks the invariant that $invariant',
  async ({ bug, invariant }) => {
    // With one job and a seed, the runs come in the same order everywhere. The budget only allows for a slow machine.
    const words = `${SCHISM} hunt --jobs 1 --seed 1 --budget 1h --shrink-runs 1 -o settle=3s`
    const folder = createTestFolder()
    await installShop(folder)
    const { stdout, all } = await runInShop(folder, bug, words.split(' '))
    const output = stdout.replaceAll(/\s+/g, ' ')
    expect(output, all).toMatch(new RegExp(`^VIOLATION \\S+ broke the invariant "${invariant}"`))
    expect(output).toContain('exact in 2 of 2')
    expect(output, all).toMatch(/what happened .* api → db #\d+/)
    // The sample may already show a mistake without any fault, and so may a later run, with slow links or after a
    // delay.
    expect(output, all).toMatch(
      /; no faults broken | slow #1 on |request:delay #1|the request "\w.*" from (api|worker) to \w+/,
    )
  },
)

describe.each([
  ['node:test', SHOP_SUITES.node],
  ['pytest and a browser', `${SHOP_SUITES.pytest} && ${SHOP_SUITES.browser}`],
])('from the suites in %s alone', (_, command) => {
  const folder = createTestFolder()
  beforeAll(async () => {
    await installShop(folder)
    const { stdout, all } = await recordShop(folder, command)
    expect(stdout, all).toMatch(/covered +3 of 3 routes/)
  }, 20 * 60_000)

  test.each([
    ['no-lock', /^1 VIOLATION .*postTransfers.*getAccounts/],
    ['cache-aside', /^1 VIOLATION .*putProducts2.*price is 5 instead of 7/],
    ['early-publish', /^1 VIOLATION .*postOrders.*getCharges has (0 items instead of 1|1 item instead of 2)/],
    ['no-payment-key', /^1 VIOLATION .*postOrders.*getCharges has 2 items instead of 1/],
    ['none', /^0 no violation; the search is complete up to level 1/],
  ])('a default hunt judges the shop with the mistake %s', async (bug, expected) => {
    const { exitCode, stdout, all } = await runInShop(
      folder,
      bug,
      `${SCHISM} hunt app.schism.js --shrink-runs 1`.split(' '),
    )
    expect(`${exitCode} ${stdout}`.replaceAll(/\s+/g, ' '), all).toMatch(expected)
  })
})

test('each recipe finds its mistake', async () => {
  let at = createProject()
  const steps = readSteps('guides/applications.md')
  expect(steps.filter(({ text }) => text.includes('# exit code 1'))).toHaveLength(4)
  for (const step of steps) at = await runGuideStep(step, at)
})
