/**
 * For tests: the definitions of k-atomicity and Δ-atomicity carried out literally on the operations of one
 * register, by trying all orders.
 */
import type { History } from '../core/history/history.ts'
import { someOrder } from './histories.ts'

interface Op {
  readonly write: boolean
  readonly value: unknown
}

/**
 * Whether some order respects real time and lets every read return one of the last k values.
 * @param early how much earlier, in nanoseconds, reads are taken to have been invoked; without it the places
 * of the events stand for their times
 */
export const staleByForce = (history: History, k: number, early?: number): boolean => {
  const at = (event: { readonly index: number; readonly time: number }): number =>
    early === undefined ? event.index : event.time
  const ops = [...history.operations()].flatMap(({ invoke, completion, outcome }) => {
    const write = invoke.f === 'write'
    if (outcome === 'fail' || (!write && outcome !== 'ok')) return []
    const end = outcome === 'info' ? Number.POSITIVE_INFINITY : at(completion!)
    const start = at(invoke) - (write ? 0 : (early ?? 0))
    return [{ op: { write, value: write ? invoke.value : completion!.value }, start, end }]
  })
  return someOrder<readonly unknown[], Op>([null], ops, (last, { write, value }) => {
    if (write) return [value, ...last].slice(0, k)
    return last.includes(value) ? last : undefined
  })
}
