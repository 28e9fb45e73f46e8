import { expect, test } from 'vitest'
import { random } from '../../base/random.ts'
import { bisect } from './bisect.ts'

const builds = Array.from({ length: 20 }, (_, nth) => nth)

/** Bisects fake builds. From build `first` on, the fraction `share` of a build's runs reproduce the finding. */
const search = (first: number, share: number, seed = 1, broken: readonly number[] = []) => {
  const chance = random(seed)
  return bisect({
    builds,
    maxRuns: 100,
    report: () => {},
    measure: async (build, isEnough) => {
      const soFar = { violations: 0, runs: 0, unjudged: 0 }
      while (!isEnough(soFar)) {
        soFar[broken.includes(build) ? 'unjudged' : 'runs']++
        if (!broken.includes(build) && build >= first && chance.float() < share) soFar.violations++
      }
      return soFar
    },
  })
}

test('a finding that shows in one of four runs is traced to the wrong build in at most 1 % of the searches', async () => {
  let wrong = 0
  for (let seed = 0; seed < 2000; seed++) {
    const first = 1 + (seed % 19)
    const result = await search(first, 0.25, seed)
    if (result.result !== 'found' || result.firstBad[0] !== first) wrong++
  }
  expect(wrong).toBeLessThanOrEqual(20)
})

test('one run identifies a bad build if the finding reproduces every time', async () => {
  const { steps } = await search(3, 1)
  expect(steps.length).toBeLessThanOrEqual(6)
  for (const { state, runs } of steps.slice(1)) expect(runs).toBeLessThanOrEqual(state === 'bad' ? 1 : 7)
})

test('untestable builds widen the result only if they are next to the first bad build', async () => {
  expect(await search(10, 1, 1, [9, 10])).toMatchObject({ lastGood: 8, firstBad: [9, 10, 11] })
  expect(await search(4, 1, 1, [9, 10])).toMatchObject({ lastGood: 3, firstBad: [4] })
})

test('the result is "always" if all builds reproduce the finding, and "not-reproduced" if none does', async () => {
  expect((await search(0, 1)).result).toBe('always')
  expect((await search(20, 1)).result).toBe('not-reproduced')
})
