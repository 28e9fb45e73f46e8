/**
 * A step with an idempotency key has two twins: its own retry, and another request of its kind. The test can write only
 * one of them, with a constant key or with a random one, so the client sets the key (`library/test/visit/keys.ts`).
 */
import type { RecordedOperation } from '../../plugin/recording.ts'
import type { CallSet } from './call-sets.ts'

/** A call without `choices` keeps its value. */
const listTwins = ({ choices: _, ...call }: RecordedOperation): readonly RecordedOperation[] => [
  { ...call, value: { key: 'new' } },
  { ...call, value: { key: 'same' }, isRetry: true },
]

/** Wherever the step of a set meets itself, it meets each of its twins instead. */
export const withTwins = (set: CallSet): readonly CallSet[] => {
  const { call, rivals, after, rank } = set
  if (!call.hasIdempotencyKey) return [set]
  if (after.includes(call))
    return listTwins(call).map((twin, nth) => ({ ...set, after: [twin], rank: rank + nth / 100 }))
  const both = rivals.flatMap((rival) =>
    rival.call.f === call.f ? listTwins(rival.call).map((twin) => ({ ...rival, call: twin })) : rival,
  )
  return [{ ...set, rivals: both }]
}
