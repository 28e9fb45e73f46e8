/**
 * Small random test histories of registers in which written values are unique. Compare-and-sets form chains, some
 * operations are indeterminate, and some results are wrong.
 */
import * as fc from 'fast-check'
import { History } from '../core/history/history.ts'
import { interleave } from './interleavings.ts'
import { casRegisterDataType } from './subjects.ts'

/** `unknown` and `wrong` are the percentages of indeterminate operations and of wrong results. */
export interface ErrorRates {
  readonly unknown: number
  readonly wrong: number
  /** Whether a failed compare-and-set reports the value that it found. */
  readonly reportsFoundValue: boolean
}

/** Histories of up to `maxOperations` operations of four threads on one or two keys. */
export const uniqueWriteHistories = (
  maxOperations: number,
  { unknown, wrong, reportsFoundValue }: ErrorRates,
): fc.Arbitrary<History> =>
  fc
    .array(
      fc.record({
        thread: fc.nat(3),
        f: fc.constantFrom('read', 'read', 'write', 'cas', 'cas'),
        key: fc.nat(5),
        // Selects the value that a compare-and-set expects, usually the current one.
        expects: fc.nat(9),
        early: fc.boolean(),
        fate: fc.nat(99),
        pick: fc.nat(20),
      }),
      { minLength: 2, maxLength: maxOperations * 2 },
    )
    .map((steps) => {
      const values = new Map<string, number | null>()
      let installed = 0
      const events = interleave(steps, {
        threads: 4,
        maxOperations,
        invoke: ({ f, key: keyChoice, expects, pick }) => {
          const key = keyChoice === 0 ? 'y' : 'x'
          if (f === 'read') return { f, key, value: null }
          if (f === 'write') return { f, key, value: ++installed }
          const from = expects < 6 ? (values.get(key) ?? null) : pick % (installed + 1)
          return { f, key, value: [from, expects === 5 ? from : ++installed] }
        },
        perform: (call) => {
          const result = casRegisterDataType.perform(values.get(call.key) ?? null, call)
          values.set(call.key, result.state)
          return result
        },
        complete: ({ fate, pick }, { call, effect }) => {
          if (fate < unknown) {
            if (fate % 2 === 0) effect()
            return { type: 'info', value: call.value }
          }
          const { type, value } = effect()
          const isWrong = fate >= 100 - wrong
          if (isWrong && call.f === 'read') return { type, value: pick % (installed + 1) || null }
          if (isWrong && call.f === 'cas') return { type: type === 'ok' ? 'fail' : 'ok', value: call.value }
          return { type, value: type === 'fail' && !reportsFoundValue ? call.value : value }
        },
      })
      return History.from(events)
    })
