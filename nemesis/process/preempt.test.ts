import { expect, test } from 'vitest'
import preempt from './preempt.ts'

/** Returns the places of each narrower plan, after a run in which threads have paused once at each of `paused`. */
const narrow = (places: readonly string[], paused = places) => {
  const details = { places: paused, pauses: paused.map((_, nth) => [100 - nth, 1, 'n0', 1, nth]).toReversed() }
  const outcome = { healEvidence: { held: true, summary: '', details }, suspectTimesS: [] }
  return preempt.narrow!({ targets: 'all', ms: 100, places }, outcome).map((plan) => plan.places)
}

test('of two places, each is tried alone, and then another depth of its call or its whole function', () => {
  const plans = narrow(['a.go:5 main.put+16/44', 'a.go:9 main.get+7'])
  expect(plans.slice(0, 2)).toEqual([['a.go:5 main.put+16/44'], ['a.go:9 main.get+7']])
  expect(plans).toEqual(expect.arrayContaining([['a.go:5 main.put+16/64'], ['main.get']]))
})

test('a function is narrowed to one of its places, and such a place no further', () => {
  const paused = ['a.go:8 main.get+2', 'a.go:9 main.get+7']
  expect(narrow(['main.get'], paused)).toEqual(paused.map((place) => [place]))
  expect(narrow(['a.go:8 main.get+2'])).toEqual([])
})
