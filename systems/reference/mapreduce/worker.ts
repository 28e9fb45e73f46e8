/**
 * A worker: runs one map or reduce task at a time, and serves the output of its map tasks to other workers (section
 * 3.1).
 */
import type { Message, Program, World } from '../../../harness/index.ts'
import { ServiceClient } from '../shared/replicated-service.ts'
import { runConcurrently, startTask, type Task, Tasks } from '../shared/tasks.ts'
import { fnv1a, uniqueName } from '../shared/world.ts'
import type { Bug } from './bugs.ts'
import type { TaskAssignment } from './coordinator.ts'
import { type Command, outputFile, PARTITIONS, type WordCount } from './jobs.ts'

/** The user's program: the word count of section 2.1. */
const map = (text: string): readonly WordCount[] => (text.match(/\S+/g) ?? []).map((word) => [word, 1])
const reduce = (counts: readonly number[]): number => counts.reduce((sum, count) => sum + count, 0)

const POLL_MS = 50
/** The maximum simulated compute time of a task, ms. */
const WORK_MS = 30

export class Worker implements Program {
  private readonly tasks: Tasks
  private readonly coordinator: ServiceClient

  constructor(
    private readonly world: World,
    coordinators: readonly string[],
    private readonly bug: Bug | 'none',
  ) {
    this.tasks = new Tasks(world)
    this.coordinator = new ServiceClient(this.tasks, coordinators)
    startTask(this.work())
  }

  receive(message: Message): void {
    if (this.tasks.receive(message)) return
    const { type, attempt, partition } = message.body
    const files = this.world.storage.get(String(attempt)) as readonly WordCount[][] | undefined
    this.tasks.answer(message, type === 'status' ? {} : files && { lines: files[partition as number] })
  }

  private *work(): Task {
    for (;;) {
      const { work, earlierAttempts } = yield* this.coordinator.call<{
        work?: TaskAssignment
        earlierAttempts: number
      }>({ type: 'GetTask' })
      yield* this.tasks.sleep(work === undefined ? POLL_MS : WORK_MS * this.world.random())
      if (work?.kind === 'map') yield* this.runMap(work, this.bug === 'MR5' ? earlierAttempts : 0)
      if (work?.kind === 'reduce') yield* this.runReduce(work)
    }
  }

  private report(command: Command): Task<object> {
    return this.coordinator.call({ type: 'Report', command })
  }

  /**
   * Runs a map task and stores its output on the local disk. The output is not synced, because a lost output is
   * recomputed.
   */
  private *runMap({ job, number, text }: TaskAssignment & { readonly kind: 'map' }, salt: number): Task {
    const files = Array.from({ length: PARTITIONS }, (): WordCount[] => [])
    for (const line of map(text)) files[(fnv1a(line[0]) + salt) % PARTITIONS]!.push(line)
    const attempt = uniqueName(this.world)
    this.world.storage.put(attempt, files)
    yield* this.report({
      f: 'mapped',
      job,
      output: { split: number, worker: this.world.self, attempt },
    })
  }

  private *runReduce({ job, number: partition, inputs }: TaskAssignment & { readonly kind: 'reduce' }): Task {
    const fetched = yield* runConcurrently(
      inputs.map(({ worker, attempt }) =>
        this.tasks.call<{ lines: WordCount[] }>(worker, { type: 'Fetch', attempt, partition }),
      ),
    )
    const lost = inputs.filter((_, nth) => fetched[nth] === undefined && this.bug !== 'MR2')
    for (const output of lost) yield* this.report({ f: 'lost', job, output })
    if (lost.length > 0) return
    const byWord = new Map<string, number[]>()
    for (const [word, count] of fetched.flatMap((file) => file?.lines ?? []))
      byWord.set(word, [...(byWord.get(word) ?? []), count])
    const lines = [...byWord.keys()].sort().map((word): WordCount => [word, reduce(byWord.get(word)!)])
    const appends = this.bug === 'MR1'
    const file = appends ? outputFile(partition) : `temporary-${uniqueName(this.world)}`
    yield* this.report({ f: 'write', job, file, lines, appends })
    yield* this.report({ f: 'reduced', job, file, partition })
  }
}
