import { expect, test } from 'vitest'
import { loadCatalog } from '../../base/catalog.ts'
import { fitsPlacement, placeAfter, placeDuring } from './overlap.ts'

const { faults } = await loadCatalog()

test.each([
  ['partition', 'kill', 'anywhere'],
  ['kill', 'partition', 'anywhere'],
  ['clock-jump', 'kill', 'anywhere'],
  ['partition', 'membership:shrink', 'anywhere'],
  ['version:upgrade', 'partition', 'anywhere'],
  ['kill', 'clock-jump', 'other-nodes'],
  ['kill', 'pause', 'other-nodes'],
  ['membership:shrink', 'kill', 'other-nodes'],
  ['wipe', 'partition', 'same-nodes'],
  ['partition', 'damage:bitflip', 'same-nodes'],
  ['slow', 'partition', 'nowhere'],
  ['kill', 'stop', 'nowhere'],
  ['wipe', 'pause', 'nowhere'],
  ['membership:grow', 'membership:shrink', 'nowhere'],
  ['membership:shrink', 'wipe', 'nowhere'],
  ['version:upgrade', 'membership:grow', 'nowhere'],
])('during a %s, a %s may act %s', (first, later, placement) => {
  expect(placeDuring(faults.get(first)!, faults.get(later)!)).toBe(placement)
})

test.each([
  ['version:upgrade', 'kill', 'anywhere'],
  ['kill', 'wipe', 'same-nodes'],
  ['wipe', 'lose-unsynced', 'same-nodes'],
  ['wipe', 'damage:truncate', 'nowhere'],
])('right after a %s, a %s may act %s', (first, later, placement) => {
  expect(placeAfter(faults.get(first)!, faults.get(later)!)).toBe(placement)
})

test.each([
  ['other-nodes', ['n1'], ['n2'], true],
  ['other-nodes', ['n1', 'n2'], ['n2'], false],
  ['other-nodes', ['n1'], 'leader', false],
  ['same-nodes', ['n1'], ['n1'], true],
  ['same-nodes', 'leader', 'leader', false],
] as const)('%s holds for %j and %j: %s', (placement, first, later, expected) => {
  expect(fitsPlacement(placement, { targets: first }, { targets: later })).toBe(expected)
})
