/** Final reads of work that takes a while, such as jobs. */
import type { Call } from '../../../checkers/core/history/history.ts'
import { milliseconds } from '../../base/clock.ts'
import type { Generator, Step } from '../../plugin/generator.ts'
import { timeLimit } from './limits.ts'
import { chooseLatePauseNs } from './patience.ts'

const PAUSE_NS = milliseconds(250)

interface Reading<C extends Call> {
  readonly due: readonly { readonly call: C; readonly at: number }[]
  /** The keys whose last answer was not settled. */
  readonly unsettled: ReadonlySet<unknown>
  /** When the last of them settled, if that was after the settling time. */
  readonly recoveredAt?: number | undefined
}

/**
 * Reads each key, on any thread, until `isSettled` accepts its value or `withinNs` has passed. Keys that have answered
 * get the extra time of the run too.
 * @param settleNs work that ends later than this counts as late
 */
export const untilSettled = <C extends Call>(
  reads: readonly C[],
  isSettled: (value: C['value']) => boolean,
  withinNs: number,
  settleNs = withinNs,
): Generator<C> => {
  const from = (reading: Reading<C>, begun: number, extraNs: number): Generator<C> => ({
    step({ free, threads, time, patience }): Step<C> {
      const [first, ...due] = reading.due
      if (first !== undefined && free.length > 0) {
        const next = from({ ...reading, due }, begun, extraNs)
        return { kind: 'call', call: first.call, at: Math.max(time, first.at), thread: free[0]!, next }
      }
      if (free.length < threads.length) return { kind: 'pending', next: this }
      const { unsettled, recoveredAt } = reading
      if (unsettled.size === 0 && recoveredAt !== undefined) patience?.report({ outcome: 'recovered', at: recoveredAt })
      return { kind: 'done' }
    },
    update({ time, patience }, { type, key, value }) {
      const call = reads.find((read) => read.key === key)
      if (call === undefined || type === 'invoke') return this
      const isLate = extraNs > 0 && time - begun >= settleNs
      const unsettled = new Set(reading.unsettled)
      if (type === 'ok' && isSettled(value)) {
        const recoveredAt = unsettled.delete(key) && isLate ? time : reading.recoveredAt
        return from({ ...reading, unsettled, recoveredAt }, begun, extraNs)
      }
      if (type === 'ok') unsettled.add(key)
      if (!unsettled.has(key) && time - begun >= withinNs) return this
      if (isLate && unsettled.has(key)) patience?.report({ outcome: 'stuck', at: time })
      const at = time + (isLate ? chooseLatePauseNs(time - begun, unsettled.size) : PAUSE_NS)
      return from({ ...reading, due: [...reading.due, { call, at }], unsettled }, begun, extraNs)
    },
  })
  return {
    step(context) {
      const extraNs = context.patience?.extraNs ?? 0
      const reading = { due: reads.map((call) => ({ call, at: 0 })), unsettled: new Set() }
      return timeLimit(withinNs + extraNs, from(reading, context.time, extraNs)).step(context)
    },
    update() {
      return this
    },
  }
}
