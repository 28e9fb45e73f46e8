import { expect, test } from 'vitest'
import { FocusChooser } from './focus.ts'

test('a fifth of the runs reuse the configuration of a late run that reached a new situation', () => {
  const chooser = new FocusChooser()
  const chooseMany = () => Array.from({ length: 100 }, (_, seed) => chooser.choose(seed) ?? []).flat()
  const [usual, faults] = [
    { workload: 'set', nodes: 3 },
    { kill: 1, pause: 1 },
  ]
  for (let run = 0; run < 60; run++) chooser.learn(usual, { faults, situations: ['kill: vote', 'pause: vote'] })
  chooser.learn(usual, { faults, situations: ['kill+pause: vote'] })
  expect(chooseMany()).toEqual([])
  chooser.learn({ workload: 'register', nodes: 5 }, { faults: { slow: 1 }, situations: ['slow: snapshot'] })
  expect(chooseMany()).toEqual(Array(20).fill({ workload: 'register', nodes: 5, faults: ['slow'] }))
})
