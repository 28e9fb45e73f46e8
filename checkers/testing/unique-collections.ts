/**
 * Random test histories of collections in which each element is inserted once. Operations are applied to a correct
 * collection at their invocation or their completion. Some results are then replaced with another element, or with
 * null.
 */
import * as fc from 'fast-check'
import { History } from '../core/history/history.ts'
import { interleave } from './interleavings.ts'
import type { CollectionKind } from './subjects-collections.ts'

/** The percentages of corrupted results and of indeterminate operations. */
interface Faults {
  readonly wrong: number
  readonly unknown: number
  /** The percentage of removals that are replaced with peeks. */
  readonly peeks?: number
}

/** Returns the element for the n-th insert. The elements come in scrambled order, and are unique for n below 17. */
const element = (n: number): number => (n * 7) % 17

/** Histories of up to `maxOperations` operations of four threads on one collection. */
export const uniqueElementHistories = (
  { insert, remove, next }: CollectionKind,
  maxOperations: number,
  { wrong, unknown, peeks = 0 }: Faults,
): fc.Arbitrary<History> =>
  fc
    .array(
      fc.record({
        thread: fc.nat(3),
        inserts: fc.boolean(),
        early: fc.boolean(),
        fate: fc.nat(99),
        pick: fc.nat(99),
      }),
      { minLength: maxOperations, maxLength: maxOperations * 2 },
    )
    .map((steps) => {
      const items: number[] = []
      let inserted = 0
      const events = interleave(steps, {
        threads: 4,
        maxOperations,
        completes: unknown === 0,
        invoke: ({ inserts, pick }) =>
          inserts ? { f: insert, value: element(inserted++) } : { f: pick < peeks ? 'peek' : remove, value: null },
        perform: ({ f, value }) => {
          if (f === 'peek') return items[next(items)] ?? null
          if (value === null) return items.splice(next(items), 1)[0] ?? null
          items.push(value)
          return value
        },
        complete: ({ fate, pick }, { call, effect }) => {
          if (fate < unknown) {
            if (pick < 50) effect()
            return { type: 'info', value: call.value, error: 'timeout' }
          }
          const value = effect()
          const other = pick % (inserted + 1)
          const wrongValue = other === inserted ? null : element(other)
          return {
            type: 'ok',
            value: call.value === null && fate >= 100 - wrong ? wrongValue : value,
          }
        },
      })
      return History.from(events)
    })
