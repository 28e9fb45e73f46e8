/** Tests the check of the `observed` field. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { unlimited } from '../../core/checker.ts'
import { type EventInput, History } from '../../core/history/history.ts'
import { crdtHistories } from '../../testing/replicas.ts'
import { propertyRuns } from '../../testing/runs.ts'
import { listAnomalies } from '../../testing/verdicts.ts'
import { crdtDefinitions } from './crdts.ts'
import { createStrongEventualChecker } from './index.ts'
import type { TimestampOrder } from './timestamps.ts'

const findProof = (name: string, events: Iterable<EventInput>, timestampOrder?: TimestampOrder) => {
  const crdt = crdtDefinitions.find((one) => one.name === name)!
  const history = History.from([...events].map((event, time) => ({ ...event, time })))
  const verdict = createStrongEventualChecker({ crdt, timestampOrder })(history, unlimited)
  return listAnomalies(verdict).find(({ type }) => type === 'wrong-observation')?.ops
}

const call = (process: number, f: string, value: unknown, result: unknown, node = 'n1') =>
  [
    { process, node, f, type: 'invoke', value },
    { process, node, f, type: 'ok', value: result },
  ] as const
const add = (id: number, value: string, node = 'n1') => call(node === 'n1' ? 0 : 9, 'add', { id, value }, {}, node)
const remove = (id: number, observed: readonly number[], process = 0) =>
  call(process, 'remove', { id, value: 'x' }, { observed })
const read = (updates: readonly number[]) => call(0, 'read', null, { updates, state: [] })
const wipe = [
  {
    process: 'nemesis',
    type: 'invoke',
    f: 'wipe',
    value: { phase: 'inject', episode: 0, harm: 'deletes-data' },
  },
  {
    process: 'nemesis',
    type: 'ok',
    f: 'wipe',
    value: { phase: 'injected', episode: 0, targets: ['n1'] },
  },
] as const

test.each<[string, readonly EventInput[], readonly number[]]>([
  ['ignores an add of its own client', [...add(1, 'x'), ...remove(2, [])], [0, 2]],
  ['takes another element with it', [...add(1, 'y'), ...remove(2, [1])], [0, 2]],
  ['observes a later add', [...remove(2, [1]), ...add(1, 'x')], [0, 2]],
  ['observes an add that nobody made', remove(2, [1]), [0]],
  ['observes an add that its node lacks', [...add(1, 'x', 'n2'), ...remove(2, [1]), ...read([2])], [0, 2, 4]],
])('a remove that %s is reported', (_, events, proof) => {
  expect(findProof('or-set', events)).toEqual(proof)
})

test.each<[string, readonly EventInput[]]>([
  ['at another node', add(1, 'x', 'n2')],
  ['that another remove has observed', [...add(1, 'x'), ...remove(3, [1], 1)]],
  ['that a pending remove may have observed', [...add(1, 'x'), remove(3, [], 1)[0]]],
  ['that a wipe has erased', [...add(1, 'x'), ...wipe]],
])('a remove may ignore an add %s', (_, events) => {
  expect(findProof('or-set', [...events, ...remove(2, [])], 'replica')).toBeUndefined()
})

test('the adds of other clients count only if the system claims the order of each replica', () => {
  const events = [...add(1, 'x'), ...remove(2, [], 1)]
  expect(findProof('or-set', events)).toBeUndefined()
  expect(findProof('or-set', events, 'replica')).toEqual([0, 2])
})

test.each(['or-set', 'mv-register'])('a correct %s is accepted, and rejected if it observes nothing', async (name) => {
  const replacing = name === 'or-set' ? 'remove' : 'write'
  await fc.assert(
    fc.property(crdtHistories(name), ({ history }) => {
      expect(findProof(name, history, 'replica')).toBeUndefined()
      const all = [...history.operations()].filter(({ invoke }) => invoke.f !== 'read')
      if (all.some(({ outcome }) => outcome !== 'ok')) return
      const calls = all.map(({ invoke }) => ({ ...invoke, element: Object(invoke.value).value }))
      const hasReplaced = calls.some((later) =>
        calls.some(
          ({ f, index, node, element }) =>
            later.f === replacing &&
            f !== 'remove' &&
            index < later.index &&
            node === later.node &&
            (f === 'write' || element === later.element),
        ),
      )
      const blind = [...history].map((event) =>
        event.type === 'ok' && event.f === replacing ? { ...event, value: { observed: [] } } : event,
      )
      expect(findProof(name, blind, 'replica') !== undefined).toBe(hasReplaced)
    }),
    { numRuns: propertyRuns(80) },
  )
})
