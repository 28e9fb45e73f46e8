/** Tests the comparison of timestamps across the clients of one node. */
import { expect, test } from 'vitest'
import { unlimited } from '../../core/checker.ts'
import { type EventInput, History } from '../../core/history/history.ts'
import { expectMinimalProofs } from '../../testing/minimal-proofs.ts'
import { listAnomalyTypes } from '../../testing/verdicts.ts'
import { crdtDefinitions } from './crdts.ts'
import { createStrongEventualChecker } from './index.ts'

const crdt = crdtDefinitions.find(({ name }) => name === 'lww-map')!
const durable = createStrongEventualChecker({ crdt, timestampOrder: 'replica' })

/** A put whose ID is its process number. */
const put = (process: number, timestamp: number, node = 'n1', entry = 'x') => {
  const call = { process, node, f: 'put', value: { id: process, entry, value: process } }
  return [
    { ...call, type: 'invoke' },
    { ...call, type: 'ok', value: { timestamp } },
  ] as const
}

const fault = (f: string, harm: string, targets: readonly string[]) =>
  [
    { process: 'nemesis', type: 'invoke', f, value: { phase: 'inject', episode: 0, harm } },
    { process: 'nemesis', type: 'ok', f, value: { phase: 'injected', episode: 0, targets } },
  ] as const

const historyOf = (events: readonly EventInput[]): History =>
  History.from(events.map((event, time) => ({ ...event, time })))

const findTypes = (events: readonly EventInput[], check = durable): readonly string[] =>
  listAnomalyTypes(check(historyOf(events), unlimited))

const [first, second] = [put(0, 7), put(1, 3)]

test('an update is reported if its node had acknowledged a later timestamp to another client', () => {
  const history = historyOf([...first, ...put(2, 8, 'n2'), ...second])
  expect(durable(history, unlimited)).toMatchObject({
    anomalies: [
      {
        type: 'reversed-timestamps',
        ops: [0, 4],
        summary: expect.stringContaining('put 0 (timestamp 7), which n1 had acknowledged'),
      },
    ],
  })
  expectMinimalProofs(history, durable)
})

test('clients are not compared unless the system claims the order of each replica', () => {
  expect(findTypes([...first, ...second], createStrongEventualChecker({ crdt }))).toEqual([])
})

test.each<[string, readonly EventInput[]]>([
  ['rise', [...second, ...first]],
  ['belong to concurrent updates', [first[0], second[0], first[1], second[1]]],
  ['come from different nodes', [...first, ...put(1, 3, 'n2')]],
  ['belong to different entries', [...first, ...put(1, 3, 'n1', 'y')]],
  ['follow an unacknowledged update', [first[0], { ...first[1], type: 'info' }, ...second]],
])('timestamps that %s are not reported', (_, events) => {
  expect(findTypes(events)).toEqual([])
})

test.each([
  ['lose-unsynced', 'tears-data', ['n1']],
  ['wipe', 'deletes-data', ['n2']],
])('a node must remember its timestamps after %s (%s) on %j', (f, harm, targets) => {
  const events = [...first, ...fault(f, harm, targets), ...second]
  expect(findTypes(events)).toEqual(['reversed-timestamps'])
})

test.each([
  ['wipe', 'deletes-data', ['n1']],
  ['wipe', 'deletes-data', []],
  ['damage:bitflip', 'damages-data', ['n1']],
  ['membership:replace', 'may-end-any-node', ['n2']],
])('a node may forget its timestamps after %s (%s) on %j', (f, harm, targets) => {
  expect(findTypes([...first, second[0], ...fault(f, harm, targets), second[1]])).toEqual([])
  expect(findTypes([...first, ...second, ...fault(f, harm, targets)])).toHaveLength(1)
})
