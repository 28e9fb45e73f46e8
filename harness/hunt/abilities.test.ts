import { expect, test } from 'vitest'
import type { Catalog } from '../catalog.ts'
import type { SupportCheck } from '../cluster/cluster.ts'
import { describeSkippedFaults } from './abilities.ts'

const support: readonly SupportCheck[] = [
  { name: 'partition', state: 'ok', says: 'rules' },
  { name: 'volume', state: 'limited', says: 'not possible here' },
]
const catalog = {
  faults: new Map([
    ['partition', { needs: ['partition'] }],
    ['disk-full', { needs: ['volume'] }],
  ]),
} as unknown as Catalog

test('a hunt reports the faults that it skips because the engine cannot inject them', () => {
  expect(describeSkippedFaults(support, catalog, undefined)).toEqual([
    'leaving out disk-full; not possible here',
  ])
})

test('a hunt refuses a named fault that the engine cannot inject', () => {
  expect(describeSkippedFaults(support, catalog, ['partition'])).toEqual([])
  expect(() => describeSkippedFaults(support, catalog, ['partition', 'disk-full'])).toThrow(
    'fault disk-full is not possible here',
  )
})
