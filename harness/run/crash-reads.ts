/** After each power failure of a store, one client reads all keys. A write could otherwise hide what was lost. */
import type { Key } from '../../checkers/core/history/history.ts'
import type { Context, Generator } from '../plugin/generator.ts'
import type { Plan } from '../plugin/workload.ts'
import type { Injector } from './schedule/injector.ts'

interface Surroundings {
  readonly plan: Plan
  readonly keys: ReadonlySet<Key>
  readonly injector: Injector
  readonly interpreter: { wake(): void }
  /** Aborts at the end of the main phase. */
  readonly signal: AbortSignal
}

interface Reader {
  readonly thread: number
  readonly calls: Generator
}

const narrow = (context: Context, { thread }: Reader): Context => ({
  ...context,
  threads: [thread],
  free: context.free.filter((one) => one === thread),
})

/** The workload waits meanwhile, but not for the clients whose calls were cut off. They may take long to time out. */
export const withReadsAfterCrashes = (workload: Generator, surroundings: Surroundings): Generator => {
  const { plan, keys, injector, interpreter, signal } = surroundings
  let [crashes, recoveries] = [0, 0]
  injector.onTornData = async (healed) => {
    crashes++
    await healed
    recoveries++
    interpreter.wake()
  }
  /** @param handled how many crashes have got a reader */
  const from = (rest: Generator, handled: number, reader?: Reader): Generator => ({
    step(context) {
      if (signal.aborted) return rest.step(context)
      const [thread] = context.free
      if (recoveries < crashes || (reader && !context.free.includes(reader.thread)))
        return { kind: 'pending', next: this }
      if (handled < crashes && thread !== undefined)
        return from(rest, crashes, { thread, calls: plan.checkpoint!([...keys]).calls }).step(context)
      const step = reader ? reader.calls.step(narrow(context, reader)) : rest.step(context)
      if (step.kind === 'done') return reader ? from(rest, handled).step(context) : step
      return { ...step, next: reader ? from(rest, handled, { ...reader, calls: step.next }) : from(step.next, handled) }
    },
    update(context, event) {
      return reader?.thread === context.threadOf(event.process as number)
        ? from(rest, handled, { ...reader, calls: reader.calls.update(narrow(context, reader), event) })
        : from(rest.update(context, event), handled, reader)
    },
  })
  return from(workload, 0)
}
