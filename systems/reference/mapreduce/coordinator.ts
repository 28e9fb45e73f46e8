/**
 * The MapReduce master (Dean and Ghemawat, "MapReduce: Simplified Data Processing on Large Clusters", 2004, section 3).
 * Idle workers poll it for tasks. It reassigns a task when the worker has failed (3.3) or is slow (backup tasks, 3.6).
 * Assignments are not replicated, so a new leader reassigns all unfinished tasks.
 */
import type { JobCall, Message, Program, World } from '../../../harness/index.ts'
import { ReplicatedService } from '../shared/replicated-service.ts'
import type { Request } from '../shared/store.ts'
import { type Answer, startTask, type Task, Tasks } from '../shared/tasks.ts'
import type { Bug } from './bugs.ts'
import { type Command, isDone, type Job, Jobs, type MapOutput, outputFile, PARTITIONS } from './jobs.ts'

export type TaskAssignment = { readonly job: string } & (
  | { readonly kind: 'map'; readonly number: number; readonly text: string }
  | { readonly kind: 'reduce'; readonly number: number; readonly inputs: readonly MapOutput[] }
)

/**
 * After `BACKUP_MS`, a running task gets a backup task if there is no other work. After `FAILED_MS`, it counts as
 * unassigned.
 */
const BACKUP_MS = 80
const FAILED_MS = 500
/** While this many jobs are running, new ones are refused and their clients retry. */
const MAX_RUNNING_JOBS = 8

export class Coordinator implements Program {
  private readonly tasks: Tasks
  private readonly jobs: Jobs
  private readonly service: ReplicatedService<Command, object>
  /** Task → when it was last assigned, and how many times. */
  private readonly assigned = new Map<string, { readonly at: number; readonly times: number }>()

  constructor(
    private readonly world: World,
    replicas: readonly string[],
    private readonly bug: Bug | 'none',
  ) {
    this.tasks = new Tasks(world)
    this.jobs = new Jobs(bug)
    this.service = new ReplicatedService(world, replicas, this.jobs, () => this.assigned.clear())
  }

  receive(message: Message): void {
    const { tasks, service } = this
    if (!service.admits(message)) return
    const { type, command, request } = message.body
    if (type === 'GetTask') tasks.answer(message, this.assignTask())
    else if (type === 'Report') tasks.serve(message, service.execute(command as Command))
    else {
      const call = (request as Request<JobCall>).command
      const job = String(call.key)
      tasks.serve(message, call.f === 'read' ? this.read(job) : this.submit(job, call.value))
    }
  }

  private listRunning(): readonly (readonly [string, Job])[] {
    return [...this.jobs.byName].filter(([, job]) => !isDone(job))
  }

  private *submit(job: string, splits: readonly string[]): Task<Answer> {
    if (!this.jobs.byName.has(job) && this.listRunning().length >= MAX_RUNNING_JOBS) return undefined
    const journaling = this.service.execute({ f: 'submit', job, splits })
    if (this.bug === 'MR4') startTask(journaling)
    else if (!(yield* journaling)) return undefined
    return { value: splits }
  }

  private *read(name: string): Task<Answer> {
    if (!(yield* this.service.confirm())) return undefined
    const job = this.jobs.byName.get(name)
    if (job === undefined || !isDone(job)) return { value: { state: job ? 'running' : 'unknown' } }
    const files = job.reduced.map((partition) => job.files[outputFile(partition)])
    this.world.assert.cluster.unique('the output of a finished job never changes', name, files)
    return {
      value: {
        state: 'done',
        output: job.reduced.flatMap((partition) => job.files[outputFile(partition)]!),
      },
    }
  }

  private assignTask(): object {
    const now = this.world.steady()
    const getTaskId = ({ job, kind, number }: TaskAssignment): string => `${job}/${kind}/${number}`
    const open = this.listRunning().flatMap(([name, job]) => listOpenTasks(name, job))
    const olderThan = (ms: number) =>
      open.find((one) => now - (this.assigned.get(getTaskId(one))?.at ?? -Infinity) > ms)
    const work = olderThan(FAILED_MS) ?? olderThan(BACKUP_MS)
    if (work === undefined) return {}
    const times = this.assigned.get(getTaskId(work))?.times ?? 0
    this.world.assert.sometimes(times > 0, 'a task is assigned again')
    this.assigned.set(getTaskId(work), { at: now, times: times + 1 })
    return { work, earlierAttempts: times }
  }
}

/** Lists a job's unfinished map tasks or, once all of those are complete, its unfinished reduce tasks. */
const listOpenTasks = (job: string, { splits, mapped, reduced }: Job): readonly TaskAssignment[] => {
  const maps = splits
    .map((text, number): TaskAssignment => ({ job, kind: 'map', number, text }))
    .filter(({ number }) => mapped.every(({ split }) => split !== number))
  if (maps.length > 0) return maps
  return Array.from(
    { length: PARTITIONS },
    (_, number): TaskAssignment => ({ job, kind: 'reduce', number, inputs: mapped }),
  ).filter(({ number }) => !reduced.includes(number))
}
