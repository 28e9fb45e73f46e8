import { expect, test } from 'vitest'
import { unlimited } from '../../../core/checker.ts'
import type { History } from '../../../core/history/history.ts'
import { ResourceMeter } from '../../../shared/limits.ts'
import { RW, WR, WW } from '../../../shared/relations.ts'
import { createHistoryBuilders, fail, info } from '../../../testing/transactions.ts'
import { buildTransactionColumns } from '../columns.ts'
import { buildAppendDependencies } from './dependencies.ts'
import { inferListVersionOrders } from './versions.ts'

const { concurrent } = createHistoryBuilders('list-append')

const edgesOf = (history: History): readonly (readonly [number, number, number])[] => {
  const meter = new ResourceMeter(unlimited)
  const versions = inferListVersionOrders(buildTransactionColumns(history, 'list-append'), meter)
  const { length, from, relation, to } = buildAppendDependencies(versions, meter)
  return Array.from({ length }, (_, at) => [from[at]!, relation[at]!, to[at]!] as const)
}

test('transactions of unknown outcome get dependency edges, and failed ones do not', () => {
  expect(edgesOf(concurrent(info('ax1'), 'rx', 'rx1ax2'))).toEqual([
    [0, WW, 2],
    [1, RW, 0],
    [0, WR, 2],
  ])
  expect(edgesOf(concurrent(fail('ax1'), 'rx', 'rx1'))).toEqual([])
  expect(edgesOf(concurrent(fail('ax1'), 'rx', 'ax2'))).toEqual([[1, RW, 2]])
})
