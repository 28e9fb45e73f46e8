/** Whole hunts of the example applications. Each takes minutes of a processor. */
import { expect, test } from 'vitest'
import { createTestFolder } from '../../../results/testing/folders.ts'
import { createProject, readSteps, runGuideStep } from '../../testing/guide.ts'
import { installShop, runInShop, SCHISM, SHOP_SEEDED_BUGS } from '../../testing/shop.ts'

// The tutorial hunts the last mistake.
test.each(SHOP_SEEDED_BUGS.slice(0, -1))(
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

test('each recipe finds its mistake', async () => {
  let at = createProject()
  const steps = readSteps('guides/applications.md')
  expect(steps.filter(({ text }) => text.includes('# exit code 1'))).toHaveLength(4)
  for (const step of steps) at = await runGuideStep(step, at)
})
