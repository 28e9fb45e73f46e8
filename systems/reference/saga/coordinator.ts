/**
 * The saga execution component (Garcia-Molina and Salem, "Sagas", 1987). It logs each step before it asks a service to
 * run it. After a refusal, a timeout or its own crash, it uses backward recovery (section 4): it compensates every step
 * that may have run, in reverse order. For example, if step 2 of 3 times out, it undoes step 2 and then step 1.
 */
import type { Key, Message, Program, SagaCall, World } from '../../../harness/index.ts'
import { redirect } from '../shared/replies.ts'
import type { Request } from '../shared/store.ts'
import { type Answer, runConcurrently, startTask, type Task, Tasks } from '../shared/tasks.ts'
import { fnv1a } from '../shared/world.ts'
import type { Bug } from './bugs.ts'
import { ONE_OUTCOME, type StepCounts } from './participant.ts'

interface LogRecord {
  readonly key: Key
  readonly state: 'running' | 'completed' | 'compensated'
  /** The number of steps that may have run, and so would need compensation. */
  readonly begun: number
}

/** The saga is aborted after a step has timed out this many times. */
const ATTEMPTS = 2

export class Coordinator implements Program {
  private readonly tasks: Tasks
  /** The last record of each saga. */
  private readonly sagas: Map<Key, LogRecord>

  constructor(
    private readonly world: World,
    private readonly coordinators: readonly string[],
    /** One service per step. */
    private readonly services: readonly string[],
    private readonly bug: Bug | 'none',
  ) {
    this.tasks = new Tasks(world)
    const records = world.storage.entries('sagas') as readonly LogRecord[]
    this.sagas = new Map(records.map((record) => [record.key, record]))
    for (const { key, state, begun } of this.sagas.values())
      if (state === 'running' && bug !== 'SG1') startTask(this.compensate(key, begun))
  }

  receive(message: Message): void {
    const { tasks, coordinators, world } = this
    if (tasks.receive(message)) return
    if (message.body.type === 'status') {
      tasks.answer(message, {})
      return
    }
    const { command } = message.body.request as Request<SagaCall>
    const { key = 0 } = command
    const owner = coordinators[fnv1a(String(key)) % coordinators.length]
    if (owner !== world.self) redirect(world, message, owner)
    else tasks.serve(message, command.f === 'read' ? this.read(key) : this.start(key, command.value.refusedAt))
  }

  private *start(key: Key, refusedAt: number | null): Task<Answer> {
    if (!this.sagas.has(key)) startTask(this.execute(key, refusedAt))
    yield* this.tasks.sync()
    return { value: { refusedAt } }
  }

  private *log(key: Key, state: LogRecord['state'], begun: number): Task {
    const record = { key, state, begun }
    this.sagas.set(key, record)
    this.world.storage.append('sagas', record)
    yield* this.tasks.sync()
    if (state !== 'running') this.world.assert.cluster.unique(ONE_OUTCOME, String(key), state)
  }

  private *execute(key: Key, refusedAt: number | null): Task {
    for (const [step, service] of this.services.entries()) {
      yield* this.log(key, 'running', this.bug === 'SG6' ? step : step + 1)
      const request = { type: 'Do', key, refuses: step === refusedAt }
      let answer: Answer<StepCounts>
      for (let attempt = 0; attempt < ATTEMPTS && !answer; attempt++)
        answer = yield* this.tasks.call<StepCounts>(service, request)
      if (!answer || answer.done === answer.undone)
        return yield* this.compensate(key, this.bug === 'SG2' ? step : step + 1)
    }
    yield* this.log(key, 'completed', this.services.length)
  }

  /** Undoes the first `begun` steps in reverse order. Each compensation is retried until it succeeds. */
  private *compensate(key: Key, begun: number): Task {
    for (const service of this.services.slice(0, begun).reverse())
      while (!(yield* this.tasks.call(service, { type: 'Undo', key })) && this.bug !== 'SG5');
    yield* this.log(key, 'compensated', begun)
  }

  private *read(key: Key): Task<Answer> {
    const state = this.sagas.get(key)?.state ?? 'unknown'
    yield* this.tasks.sync()
    const counts = yield* runConcurrently(
      this.services.map((service) => this.tasks.call<StepCounts>(service, { type: 'Count', key })),
    )
    if (counts.includes(undefined)) return undefined
    return { value: { state, steps: counts.map((one) => [one!.done, one!.undone]) } }
  }
}
