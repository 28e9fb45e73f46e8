/**
 * A brute-force test oracle for k-atomicity and Δ-atomicity of one register, which tries every order of the operations.
 */
import type { History } from '../core/history/history.ts'
import { hasLinearization } from './histories.ts'

interface Op {
  readonly write: boolean
  readonly value: unknown
}

/**
 * Whether some order respects real time and lets every read return one of the last k values. For example, the sequence
 * write 1, write 2, read 1 is 2-atomic but not 1-atomic.
 * @param deltaNs Δ in nanoseconds: each read is treated as invoked this much earlier. If absent, event indexes serve as
 * times.
 */
export const bruteForceKAtomic = (history: History, k: number, deltaNs?: number): boolean => {
  const at = (event: { readonly index: number; readonly time: number }): number =>
    deltaNs === undefined ? event.index : event.time
  const ops = [...history.operations()].flatMap(({ invoke, completion, outcome }) => {
    const write = invoke.f === 'write'
    if (outcome === 'fail' || (!write && outcome !== 'ok')) return []
    const end = outcome === 'info' ? Number.POSITIVE_INFINITY : at(completion!)
    const start = at(invoke) - (write ? 0 : (deltaNs ?? 0))
    return [{ op: { write, value: write ? invoke.value : completion!.value }, start, end }]
  })
  return hasLinearization<readonly unknown[], Op>([null], ops, (last, { write, value }) => {
    if (write) return [value, ...last].slice(0, k)
    return last.includes(value) ? last : undefined
  })
}
