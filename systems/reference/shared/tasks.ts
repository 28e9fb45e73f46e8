/**
 * Sequential code for programs, which must not use promises. A task is a generator, and `yield*` is its `await`:
 * `const answer = yield* tasks.call('n2', { type: 'Read' })`.
 */
import type { Body, Message, World } from '../../../harness/index.ts'
import { reply } from './replies.ts'
import { randomRequestId } from './world.ts'

type Wait = (resume: (value?: unknown) => void) => void
export type Task<T = void> = Generator<Wait, T, unknown>

/** The default timeout of a call, ms. */
const ANSWER_MS = 200

/** Suspends the task until `wait` calls `resume`. Later calls of `resume` are ignored. */
export const waitFor = function* <T = void>(wait: (resume: (value: T) => void) => void): Task<T> {
  return (yield wait as Wait) as T
}

export const startTask = <T>(task: Task<T>, then?: (result: T) => void): void => {
  const advance = (value?: unknown): void => {
    const step = task.next(value)
    if (step.done) {
      then?.(step.value)
      return
    }
    let isResumed = false
    step.value((result) => {
      if (isResumed) return
      isResumed = true
      advance(result)
    })
  }
  advance()
}

/** Runs tasks at the same time, and returns their results in order. */
export const runConcurrently = <T>(tasks: readonly Task<T>[]): Task<readonly T[]> =>
  waitFor<readonly T[]>((resume) => {
    const results: T[] = []
    let left = tasks.length
    if (left === 0) resume(results)
    for (const [nth, task] of tasks.entries())
      startTask(task, (result) => {
        results[nth] = result
        if (--left === 0) resume(results)
      })
  })

/** Runs tasks one at a time, in FIFO order. */
export class Mutex {
  private readonly queue: (() => void)[] = [];

  *run<T>(task: Task<T>): Task<T> {
    yield* waitFor((resume) => this.queue.push(resume) === 1 && resume())
    const result = yield* task
    this.queue.shift()
    this.queue[0]?.()
    return result
  }
}

/** The fields of a successful reply; undefined stands for a refusal or a timeout. */
export type Answer<T = object> = T | undefined

/** Timers, the disk and remote procedure calls, as tasks. */
export class Tasks {
  private readonly calls = new Map<number, (answer?: Body) => void>()
  private nextCall: number
  private wakeUp: (() => void) | undefined
  private isWoken = false

  constructor(private readonly world: World) {
    this.nextCall = randomRequestId(world)
  }

  sleep(ms: number): Task {
    return waitFor((resume) => this.world.after(ms, resume))
  }

  /**
   * Sleeps until `wake` is called, but at most `maxMs`. Returns at once if `wake` was called since the last `idle`.
   * Only one task may use this method.
   */
  *idle(maxMs: number): Task {
    let cancel = (): void => {}
    yield* waitFor((resume) => {
      this.wakeUp = resume
      cancel = this.world.after(this.isWoken ? 0 : maxMs, resume)
    })
    cancel()
    this.isWoken = false
  }

  wake(): void {
    this.isWoken = true
    this.wakeUp?.()
  }

  sync(): Task {
    return waitFor((resume) => this.world.storage.sync(resume))
  }

  /** Sends a request once. Undefined after a refusal or a timeout. */
  *call<T = object>(dest: string, body: Body, withinMs = ANSWER_MS): Task<Answer<T>> {
    const answer = yield* this.ask(dest, body, withinMs)
    return answer?.type === 'error' ? undefined : (answer as Answer<T>)
  }

  /** Like `call`, but also returns error replies. */
  *ask(dest: string, body: Body, withinMs = ANSWER_MS): Task<Answer<Body>> {
    const msg_id = this.nextCall++
    const cancel = this.world.after(withinMs, () => this.calls.get(msg_id)?.())
    const answer = yield* waitFor<Answer<Body>>((resume) => {
      this.calls.set(msg_id, resume)
      this.world.send(dest, { msg_id, ...body })
    })
    this.calls.delete(msg_id)
    cancel()
    return answer
  }

  /** If the message is a reply, resumes the task that waits for it. Returns whether it was a reply. */
  receive({ body }: Message): boolean {
    if (body.in_reply_to !== undefined) this.calls.get(body.in_reply_to)?.(body)
    return body.in_reply_to !== undefined
  }

  /**
   * Runs a task and replies with its result. If the result is undefined, the reply is an error with an unknown outcome.
   */
  serve(request: Message, task: Task<Answer>): void {
    startTask(task, (fields) => this.answer(request, fields))
  }

  answer(request: Message, fields: Answer): void {
    const refused = { type: 'error', code: 0, text: 'not done' }
    reply(this.world, request, fields ? { type: `${request.body.type}_ok`, ...fields } : refused)
  }
}
