/**
 * Decides who leads and which follower is synchronous (Kleppmann, "Designing Data-Intensive Applications", 2017,
 * chapter 5: "Synchronous Versus Asynchronous Replication", "Leader failure: Failover"). Only the synchronous follower
 * may be promoted, and only once it has caught up. Each decision has a new epoch, which fences the old leader.
 */
import type { Message, Program, World } from '../../../harness/index.ts'
import { FailureDetector } from '../shared/failure-detector.ts'
import { type Answer, type Task, Tasks } from '../shared/tasks.ts'
import type { Bug } from './bugs.ts'

export const CONTROLLER = 'm1'
export const PING_MS = 100
const FAILED_TICKS = 4

export interface RoleAssignment {
  readonly epoch: number
  readonly leader: string
  readonly standby: string
}

export class Controller implements Program {
  private readonly tasks: Tasks
  private readonly detector: FailureDetector
  private roles: RoleAssignment
  /** The last epoch whose leader has reported that its standby has all committed writes. */
  private caughtUp = 0

  constructor(
    private readonly world: World,
    servers: readonly string[],
    private readonly bug: Bug | 'none',
  ) {
    this.tasks = new Tasks(world)
    this.detector = new FailureDetector(servers, FAILED_TICKS)
    this.roles = (world.storage.get('roles') as RoleAssignment | undefined) ?? {
      epoch: 1,
      leader: servers[0]!,
      standby: servers[1]!,
    }
    this.tick()
  }

  receive(message: Message): void {
    this.detector.heartbeat(message.src)
    this.caughtUp = Math.max(this.caughtUp, (message.body.caughtUp as number | undefined) ?? 0)
    this.tasks.serve(message, this.tellRoles())
  }

  private *tellRoles(): Task<Answer> {
    const { roles } = this
    yield* this.tasks.sync()
    return { roles }
  }

  private tick(): void {
    const { epoch, leader, standby } = this.roles
    this.detector.tick()
    const alive = this.detector.alive()
    const spare = alive.find((name) => name !== leader && name !== standby)
    if (alive.includes(leader)) {
      if (!alive.includes(standby) && spare) this.decide(leader, spare)
    } else if (this.bug === 'LF1' && spare) this.decide(spare, standby)
    else if (alive.includes(standby) && this.caughtUp === epoch) this.decide(standby, spare ?? leader)
    this.world.after(PING_MS, () => this.tick())
  }

  private decide(leader: string, standby: string): void {
    this.roles = { epoch: this.roles.epoch + 1, leader, standby }
    this.world.storage.put('roles', this.roles)
    this.world.log(`epoch ${this.roles.epoch}: ${leader} leads, ${standby} is synchronous`)
  }
}
