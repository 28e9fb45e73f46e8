/** An invalid or misclassified cycle is a checker bug: it must throw, and never be reported as a violation. */
import { describe, expect, test } from 'vitest'
import type { History } from '../../core/history/history.ts'
import { PROCESS, REALTIME, RW, WR, WW } from '../../shared/relations.ts'
import { by, createHistoryBuilders, fail, info } from '../../testing/transactions.ts'
import { buildTransactionColumns } from './columns.ts'
import type { DependencyEdge } from './paths.ts'
import { verifyCycle } from './verify-cycle.ts'

const { oneByOne } = createHistoryBuilders('list-append')
const fiveTransactions = oneByOne(by(0, 'ax1'), by(0, 'ax2'), by(1, 'ax3'), fail('ax4'), info('ax5'))

const step = (from: number, relation: number, to: number): DependencyEdge => ({
  from,
  to,
  relation,
})
const prove = (type: string, steps: readonly DependencyEdge[], proves = true, history: History = fiveTransactions) =>
  verifyCycle(buildTransactionColumns(history, 'list-append'), type, steps, () => proves)

const firstEdge = step(0, WW, 1)

describe('a cycle', () => {
  test.each<readonly [string, readonly DependencyEdge[]]>([
    ['G0', [firstEdge, step(1, WW, 0)]],
    ['G1c', [firstEdge, step(1, WR, 0)]],
    ['G-single-item', [firstEdge, step(1, RW, 0)]],
    ['G2-item', [step(0, RW, 1), step(1, RW, 0)]],
    ['G2-item', [step(0, RW, 1), step(1, RW, 2), step(2, WR, 0)]],
    ['G-nonadjacent-item', [step(0, RW, 1), step(1, WW, 2), step(2, RW, 4), step(4, WR, 0)]],
    ['G0-process', [step(0, PROCESS, 1), step(1, WW, 0)]],
    ['G1c-realtime', [step(0, PROCESS, 1), step(1, REALTIME, 2), step(2, WR, 0)]],
    ['G-single-item-realtime', [step(1, REALTIME, 2), step(2, RW, 1)]],
  ])('of class %s is recognized by its relations', (type, steps) => {
    expect(() => prove(type, steps)).not.toThrow()
    expect(() => prove(`${type}?`, steps)).toThrow(`the cycle is one of ${type}`)
  })

  test.each<readonly [string, readonly DependencyEdge[]]>([
    ['without steps', []],
    ['from a transaction to itself', [step(0, WW, 0)]],
    ['that does not close', [firstEdge, step(1, WW, 2)]],
    ['with a gap', [firstEdge, step(2, WW, 0)]],
    ['through a transaction twice', [firstEdge, step(1, WW, 0), firstEdge, step(1, WR, 0)]],
  ])('%s is rejected', (_, steps) => {
    expect(() => prove('G0', steps)).toThrow('no cycle')
  })

  test.each<readonly [string, DependencyEdge]>([
    ['process edge between two different processes', step(1, PROCESS, 2)],
    ['process edge that points backwards', step(1, PROCESS, 0)],
    ['real-time edge that points backwards', step(2, REALTIME, 1)],
    ['real-time edge from a transaction of unknown outcome', step(4, REALTIME, 0)],
    ['dependency edge to a failed transaction', step(0, WW, 3)],
    ['dependency edge from a failed transaction', step(3, WW, 0)],
  ])('is rejected if it has a %s', (_, wrong) => {
    expect(() => prove('G0', [wrong, step(wrong.to, WW, wrong.from)])).toThrow('no proof')
  })

  test('is rejected if the transactions do not prove one of its steps', () => {
    expect(() => prove('G0', [firstEdge, step(1, WW, 0)], false)).toThrow('G0: no proof of relation')
  })
})
