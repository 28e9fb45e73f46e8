/** Generates histories of a correct bank for tests. `corruptBalance` then corrupts one balance in one read. */
import * as fc from 'fast-check'
import type { EventInput } from '../core/history/history.ts'
import { interleave } from './interleavings.ts'

type Balances = Readonly<Record<string, number | null>>

type Call =
  | { readonly f: 'open'; readonly value: Balances }
  | {
      readonly f: 'transfer'
      readonly value: { readonly from: string; readonly to: string; readonly amount: number }
    }
  | { readonly f: 'read'; readonly value: null }

const account = fc.constantFrom('a', 'b', '2')
const call: fc.Arbitrary<Call> = fc.oneof(
  fc.constantFrom<Call>(
    { f: 'open', value: { a: 5, b: 5 } },
    { f: 'open', value: { a: 5 } },
    { f: 'open', value: { b: 5, 2: 1 } },
  ),
  fc.record({
    f: fc.constant('transfer' as const),
    value: fc.record({
      from: account,
      to: fc.constantFrom('a', 'b', '2', 'new'),
      amount: fc.nat(6),
    }),
  }),
  fc.constant({ f: 'read' as const, value: null }),
  fc.constant({ f: 'read' as const, value: null }),
)

/**
 * Random histories of a correct bank, with one bank per key. Each operation takes effect at its invocation or its
 * completion. Some operations fail or are indeterminate.
 */
export const bankHistories: fc.Arbitrary<readonly EventInput[]> = fc
  .array(
    fc.record({
      thread: fc.nat(2),
      call,
      key: fc.constantFrom('x' as const, 'y' as const),
      early: fc.boolean(),
      fate: fc.nat(9),
    }),
    { minLength: 2, maxLength: 24 },
  )
  .map((steps) => {
    const states = { x: new Map<string, number>(), y: new Map<string, number>() }
    return interleave(steps, {
      threads: 3,
      invoke: ({ call: request, key }) => ({ ...request, key }),
      perform: (request) => perform(states[request.key], request),
      complete: ({ fate }, { call: request, early, effect }) => {
        if (fate === 0) return { type: 'info', value: request.value }
        if (fate === 1 && !early) return { type: 'fail', value: request.value }
        const value = effect()
        return { type: value === 'refused' ? 'fail' : 'ok', value }
      },
    })
  })

const perform = (state: Map<string, number>, { f, value }: Call): unknown => {
  if (f === 'read') return Object.fromEntries(state)
  if (f === 'open') {
    for (const [name, balance] of Object.entries(value)) if (!state.has(name)) state.set(name, balance!)
    return value
  }
  const { from, to, amount } = value
  if ((state.get(from) ?? -1) < amount || !(state.has(to) || to === 'new')) return 'refused'
  state.set(from, state.get(from)! - amount)
  state.set(to, (state.get(to) ?? 0) + amount)
  return value
}

/** Adds `by` to the balance of account `b` in the `nth` successful read of `key`. */
export const corruptBalance = (
  events: readonly EventInput[],
  { key, nth, by }: { readonly key: string; readonly nth: number; readonly by: number },
): readonly EventInput[] => {
  const reads = events.filter((one) => one.key === key && one.type === 'ok' && one.f === 'read')
  const wrong = reads[nth % reads.length]
  return events.map((event) => {
    if (event !== wrong) return event
    const balances = event.value as Balances
    return { ...event, value: { ...balances, b: (balances.b ?? 0) + by } }
  })
}
