/**
 * A step may send several writes, and the application promises only that each of them is atomic. So a call that has
 * failed may leave its first writes, and another call may act between two of them.
 *
 * Each such call is cut into parts, one for each write, and these are ordered like calls. For example, two calls A and
 * B with two writes each also have the order A1, B, A2. Its reference holds A before its second write, and resumes it
 * after B.
 */
import type { Operation } from '../../../core/history/history.ts'
import { listOrders, readAnswer, readPart, type StepInput } from './orders.ts'

const countEarlierWrites = (call: Operation): number => readAnswer(call).$earlierWrites ?? 0

/** The orders of whole calls. None leaves out a call with an acknowledged write. */
export const listWholeOrders = (calls: readonly Operation[]): IteratorObject<readonly Operation[]> =>
  listOrders(calls).filter((order) => calls.every((call) => order.includes(call) || countEarlierWrites(call) === 0))

const withPart = (call: Operation, part: NonNullable<ReturnType<typeof readPart>>): Operation => ({
  ...call,
  invoke: { ...call.invoke, value: { ...(call.invoke.value as StepInput), part } },
})

/**
 * The orders in which a call is held between two writes, or ends there.
 * @param usual for each step, the writes before its last one in a reference. A call without an answer does not say
 * how far it has got
 */
export function* listSplitOrders(
  calls: readonly Operation[],
  usual: ReadonlyMap<string, number>,
): Generator<readonly Operation[]> {
  const parts = calls.flatMap((call, id) => {
    const earlier = countEarlierWrites(call)
    const length = call.outcome === 'info' ? Math.max(earlier, usual.get(call.invoke.f) ?? 0) : earlier
    const firsts = Array.from({ length }, (_, nth): Operation => {
      return { ...withPart(call, { id, until: nth + 1 }), outcome: nth < earlier ? 'ok' : 'info' }
    })
    return [...firsts, length > 0 ? withPart(call, { id }) : call]
  })
  if (parts.length === calls.length) return
  const listed = new Set<string>()
  for (const order of listOrders(parts)) {
    const joined = order.filter((one, nth) => one.invoke.index !== order[nth + 1]?.invoke.index)
    const name = joined.map((one) => parts.indexOf(one)).join()
    if (listed.has(name) || joined.every((one) => readPart(one)?.until === undefined)) continue
    listed.add(name)
    // A part before the last has no answer that could be compared.
    yield joined.map((one) => (readPart(one)?.until === undefined ? one : { ...one, outcome: 'info' }))
  }
}
