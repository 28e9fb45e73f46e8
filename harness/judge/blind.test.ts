import { expect, test } from 'vitest'
import { unlimited } from '../../checkers/core/checker.ts'
import { type EventInput, History } from '../../checkers/core/history/history.ts'
import { loadPlugIns } from '../base/catalog.ts'
import { selectCheckers } from './select.ts'

/** These checkers measure speed and availability, so they need no reads. */
const measuring = ['availability', 'latency', 'progress', 'stats']

const txn = (...value: unknown[]) => ['txn', value] as const
/** Acknowledged updates whose effects are never read. */
const updates: readonly (readonly [f: string, value: unknown])[] = [
  txn(['w', 'x', 1]),
  txn(['append', 'x', 1]),
  ...['write', 'put', 'add', 'inc', 'enqueue', 'push', 'broadcast'].map((f) => [f, 1] as const),
  ['transfer', { from: 'a', to: 'b', amount: 1 }],
]

const histories = updates.flatMap(([f, value]) =>
  [undefined, 'k'].flatMap((key) =>
    [[], ['fail', 'info'] as const].map((outcomes) => {
      const call = (process: number, type: 'ok' | 'fail' | 'info', does: object): EventInput[] => [
        { process, type: 'invoke', ...does } as EventInput,
        { process, type, ...does } as EventInput,
      ]
      const keyed = key === undefined ? {} : { key }
      const read = f === 'txn' ? { f, value: [['r', 'x', null]] } : { f: 'read', value: null }
      return History.from([
        ...call(0, 'ok', { f, value, ...keyed }),
        ...outcomes.flatMap((type, at) => call(at + 1, type, { ...read, ...keyed })),
      ])
    }),
  ),
)

const names = [...(await loadPlugIns('checkers')).keys(), ...(await loadPlugIns('models')).keys()].filter(
  (name) => !measuring.includes(name),
)

test.each([...new Set(names)])('%s does not pass a history without reads', async (name) => {
  for (const consistency of [undefined, ['linearizable'], ['sequential'], ['all']]) {
    const by = { model: name, ...(consistency && { consistency }) }
    const checkers = await selectCheckers({ path: 'any', choice: by }).catch(() => ({}))
    for (const [level, check] of Object.entries(checkers))
      for (const history of histories)
        if (check(history, unlimited).valid === true) expect.fail(`${level} passes ${JSON.stringify([...history])}`)
  }
})
