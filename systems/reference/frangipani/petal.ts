/** A replica of Petal and of the lock service. The leader expires the leases of silent file servers. */
import type { Message, Program, World } from '../../../harness/index.ts'
import { ReplicatedService } from '../shared/replicated-service.ts'
import { type Answer, startTask, type Task, Tasks } from '../shared/tasks.ts'
import type { Bug } from './bugs.ts'
import { type Command, LEASE_MS, type Result, SharedState } from './shared-state.ts'

const TICK_MS = 100

export class PetalServer implements Program {
  private readonly tasks: Tasks
  private readonly shared: SharedState
  private readonly service: ReplicatedService<Command, Result>
  /** For each lease, the number of its last command, and when this leader first saw that number. */
  private readonly seen = new Map<string, { readonly number: number; readonly at: number }>()

  constructor(
    private readonly world: World,
    replicas: readonly string[],
    bug: Bug | 'none',
  ) {
    this.tasks = new Tasks(world)
    this.shared = new SharedState(bug)
    this.service = new ReplicatedService(world, replicas, this.shared, () => this.seen.clear())
    this.expireLeases()
  }

  receive(message: Message): void {
    if (this.service.admits(message)) this.tasks.serve(message, this.execute(message.body.command as Command))
  }

  private *execute(command: Command): Task<Answer> {
    const result = yield* this.service.execute(command)
    // Wake the file servers that hold the lock. A lost wake-up is harmless, because every reply lists the locks to
    // release. The part of a lease's name before the dot is the server's name.
    for (const lease of this.shared.listLeasesToWake(command)) this.world.send(lease.split('.')[0]!, { type: 'Wake' })
    return result
  }

  private expireLeases(): void {
    const now = this.world.steady()
    for (const [lease, { number, state }] of Object.entries(this.service.isServing ? this.shared.state.leases : {})) {
      const last = this.seen.get(lease)
      if (last?.number !== number) this.seen.set(lease, { number, at: now })
      else if (state === 'live' && now - last.at > LEASE_MS) {
        this.world.log(`lease ${lease} expires`)
        this.seen.delete(lease)
        startTask(this.service.execute({ f: 'expire', lease, number: number + 1 }))
      }
    }
    this.world.after(TICK_MS, () => this.expireLeases())
  }
}
