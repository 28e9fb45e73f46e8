/** Runs a generator through the real interpreter on virtual time, with clients that the caller describes. */
import { type Call, History, type HistoryEvent } from '../../checkers/core/history/history.ts'
import { Scheduler } from '../backends/shared/simulated/scheduler.ts'
import { milliseconds } from '../base/clock.ts'
import type { Generator } from '../plugin/generator.ts'
import { Interpreter } from './interpreter.ts'

export interface Simulation<C extends Call> {
  readonly threads?: number
  readonly generator: Generator<C>
  /** Returns a call's latency (ms) and result. By default a call takes 10 ms and returns its own value. */
  readonly invoke?: (call: C, process: number, nth: number, when: CallTiming) => SimulatedResponse<C>
  readonly onEvent?: (event: HistoryEvent<C>) => void
  readonly safe?: readonly string[]
  readonly timeoutMs?: number
}

export interface CallTiming {
  readonly thread: number
  readonly nowMs: number
}

export interface SimulatedResponse<C extends Call> {
  readonly afterMs: number
  readonly value?: C['value']
  readonly throws?: Error
}

/** Runs a generator on virtual time and returns the history, after checking that it is well-formed. */
export const simulate = async <C extends Call>(options: Simulation<C>): Promise<History<C>> => {
  const clock = new Scheduler()
  const events: HistoryEvent<C>[] = []
  const { threads = 3, generator, timeoutMs = 1000, safe = [] } = options
  const invoke = options.invoke ?? ((): SimulatedResponse<C> => ({ afterMs: 10 }))
  let nth = 0
  let opened = 0
  const interpreter = new Interpreter<C>({
    threads,
    clock,
    safe: new Set(safe),
    timeoutMs,
    nodeOf: (thread) => `n${thread + 1}`,
    record: (event) => {
      const placed = { ...event, index: events.length } as HistoryEvent<C>
      events.push(placed)
      options.onEvent?.(placed)
      return placed
    },
    open: async (thread) => {
      const client = opened++
      return {
        invoke: async (call) => {
          const {
            afterMs,
            value = call.value,
            throws,
          } = invoke(call, client, nth++, { thread, nowMs: clock.now() / 1e6 })
          await new Promise<void>((resolve) => clock.after(milliseconds(afterMs), resolve))
          if (throws) throw throws
          return value
        },
        close: async () => {},
      }
    },
  })
  await clock.run(interpreter.run(generator, new AbortController().signal))
  return History.from(events)
}
