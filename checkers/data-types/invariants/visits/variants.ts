/** The ways to repeat calls without a fault. They differ in their seed and their pace. */
import type { Operation } from '../../../core/history/history.ts'
import type { SerialCall } from './orders.ts'

export interface ReferenceRequest {
  readonly calls: readonly SerialCall[]
  /** The pause before each call, and a last one before the system settles for the reads; s. */
  readonly pausesS: readonly number[]
  /** What is added to the seed of the run. */
  readonly seedOffset: number
  /** Set if the reads go on for ten minutes. `own-run` repeats the judged run itself, with its faults. */
  readonly watch?: 'reference' | 'own-run'
}

export const OWN_RUN: ReferenceRequest = { calls: [], pausesS: [], seedOffset: 0, watch: 'own-run' }

export type Variant = (calls: readonly SerialCall[]) => ReferenceRequest

/** The reference with this `seedOffset` also has later clocks, higher counters and slow links. */
export const SHIFTED_SEED = 1

/** With this pause, no two calls have the same second as their time; s. */
const SHIFTED_PAUSE_S = 1.1
/** A step is repeated only when its background work has probably ended; s. */
const REPETITION_PAUSE_S = 5

/** Whether a call repeats a step. */
export const isRepetition = (calls: readonly Pick<SerialCall, 'f'>[], nth: number): boolean =>
  calls.slice(0, nth).some(({ f }) => f === calls[nth]?.f)

/** The client of a step that is held may have a timeout of its own, so no call waits long meanwhile. */
const mayWait = (calls: readonly SerialCall[], nth: number): boolean =>
  calls.slice(0, nth).every(({ value }) => value?.part === undefined)

const defineVariant =
  (pauseS: number, seedOffset = 0, lastS = pauseS): Variant =>
  (calls) => {
    const pausesS = calls.map(
      (_, nth) => pauseS + (isRepetition(calls, nth) && mayWait(calls, nth) ? REPETITION_PAUSE_S : 0),
    )
    return { calls, pausesS: [...pausesS, lastS], seedOffset }
  }

export const plain = defineVariant(0.05)
export const shifted = defineVariant(SHIFTED_PAUSE_S, SHIFTED_SEED)
export const slow = defineVariant(2.3)
/** Background work has probably ended at both of these paces. So only a duration still differs between them. */
export const restingVariants = [10, 15].map((pauseS) => defineVariant(pauseS))
/** With `shifted`, they show a random choice between two values in 31 of 32 cases. */
export const otherSeeds = [2, 3, 4, 5].map((seedOffset) => defineVariant(SHIFTED_PAUSE_S, seedOffset))

/** The reads come this much later, as they do after a long fault. */
export const readLate = (afterS: number): Variant => defineVariant(SHIFTED_PAUSE_S, 0, afterS)

export type Pace = (variant: Variant) => Variant

const definePace =
  (choose: (usualS: number, nth: number) => number): Pace =>
  (variant) =>
  (calls) => {
    const request = variant(calls)
    return { ...request, pausesS: request.pausesS.map(choose) }
  }

/**
 * The paces at which the calls of a run may have met background work. In the first, the last call follows at once.
 * In the second, each call comes as late as it has ended in the run, because a slow call may act at its end.
 * @param endNs when the faults were over. A call with an unknown outcome may have acted until then
 */
export const listPaces = (order: readonly Operation[], endNs: number): readonly Pace[] => {
  const endsS = order.map(({ outcome, completion }) => (outcome === 'info' ? endNs : completion!.time) / 1e9)
  const followRun = (usualS: number, nth: number): number => {
    const afterS = nth > 0 && nth < order.length ? endsS[nth]! - endsS[nth - 1]! : 0
    return afterS > Math.max(usualS, SHIFTED_PAUSE_S) ? Math.ceil(afterS) : usualS
  }
  return [definePace((usualS, nth) => (nth > 0 && nth === order.length - 1 ? 0 : usualS)), definePace(followRun)]
}
