/**
 * The two services below the file servers: Petal, a virtual disk that writes single blocks atomically, and the lock
 * service (section 6). One Raft group replicates both, so Petal can reject writes under an expired lease, as the end of
 * section 6 proposes.
 */
import type { Json } from '../../../harness/index.ts'
import type { StateMachine } from '../shared/logged-machine.ts'
import type { Bug } from './bugs.ts'

export const LEASE_MS = 500

export type LockMode = 'read' | 'write'

export type PetalAction =
  | { readonly f: 'renew' | 'expire' }
  | { readonly f: 'acquire'; readonly lock: string; readonly mode: LockMode }
  | { readonly f: 'release'; readonly lock: string }
  | { readonly f: 'read'; readonly addresses: readonly string[] }
  | { readonly f: 'write'; readonly address: string; readonly content: Json }
  | { readonly f: 'recovered'; readonly dead: string }

/**
 * A file server's command, which also renews its lease. Each lease has one command in flight, and command numbers
 * increase.
 */
export type Command = PetalAction & { readonly lease: string; readonly number: number }

export interface Result {
  readonly isExpired: boolean
  readonly contents: readonly Json[]
  /** Whether the caller is still waiting for a lock. */
  readonly isWaiting: boolean
  /** Locks that the caller must release, because other servers are waiting for them. */
  readonly revoked: readonly string[]
  /** An expired lease whose log the caller must replay. */
  readonly recover: string | null
}

interface LockRequest {
  readonly lease: string
  readonly mode: LockMode
}

interface State {
  readonly disk: Record<string, Json>
  readonly leases: Record<string, { number: number; state: 'live' | 'expired' | 'recovered' }>
  /** Each lock's queue: the holders, followed by the waiters. */
  readonly locks: Record<string, readonly LockRequest[]>
  /** The locks that have waiters. */
  contended: readonly string[]
}

/**
 * Whether the request at `position` in a lock's queue is granted. Either one writer or many readers hold a lock, in
 * FIFO order.
 */
const holds = (queue: readonly LockRequest[], position: number): boolean =>
  position === 0 || queue.slice(0, position + 1).every(({ mode }) => mode === 'read')

export class SharedState implements StateMachine<Command, Result> {
  state: State = { disk: {}, leases: {}, locks: {}, contended: [] }

  constructor(private readonly bug: Bug | 'none') {}

  apply(command: Command): Result {
    const { leases, disk } = this.state
    leases[command.lease] ??= { number: 0, state: 'live' }
    const lease = leases[command.lease]!
    const mayAct = lease.state === 'live' || (this.bug === 'FR3' && command.f === 'write')
    // An `expire` command uses the lease's next command number, so it is ignored if the lease was renewed in the
    // meantime.
    if (mayAct && command.number > lease.number) {
      lease.number = command.number
      this.execute(command)
      this.noteContended('lock' in command ? [command.lock] : [])
    }
    const contents = command.f === 'read' ? command.addresses.map((address) => disk[address] ?? null) : []
    return { isExpired: lease.state !== 'live', contents, ...this.findDuties(command.lease) }
  }

  private execute(command: Command): void {
    const { leases, disk, locks } = this.state
    const { lease } = command
    if (command.f === 'write') disk[command.address] = command.content
    if (command.f === 'acquire' || command.f === 'release') this.release(lease, [command.lock])
    if (command.f === 'acquire') locks[command.lock] = [...(locks[command.lock] ?? []), { lease, mode: command.mode }]
    if (command.f === 'expire') leases[lease]!.state = 'expired'
    if (command.f === 'expire' && this.bug === 'FR4') this.release(lease, Object.keys(locks))
    if (command.f === 'recovered') {
      leases[command.dead]!.state = 'recovered'
      this.release(command.dead, Object.keys(locks))
    }
  }

  private release(lease: string, names: readonly string[]): void {
    const { locks } = this.state
    for (const name of names) locks[name] = (locks[name] ?? []).filter((claim) => claim.lease !== lease)
  }

  private noteContended(changed: readonly string[]): void {
    const { locks, contended } = this.state
    this.state.contended = [...new Set([...contended, ...changed])].filter(
      (name) => !holds(locks[name]!, locks[name]!.length - 1),
    )
  }

  private findDuties(lease: string): Omit<Result, 'isExpired' | 'contents'> {
    const { leases, locks } = this.state
    const revoked: string[] = []
    let isWaiting = false
    for (const name of this.state.contended) {
      const queue = locks[name]!

      const position = queue.findIndex((claim) => claim.lease === lease)
      if (position >= 0 && holds(queue, position)) revoked.push(name)
      else if (position >= 0) isWaiting = true
    }
    // Only the oldest live lease is asked to recover an expired one, so two servers never replay the same log at once.
    const oldest = (state: string) => Object.keys(leases).find((name) => leases[name]!.state === state) ?? null
    return { isWaiting, revoked, recover: oldest('live') === lease ? oldest('expired') : null }
  }

  /**
   * Lists the other leases that hold the command's lock. Their servers have just been granted the lock or may have to
   * release it.
   */
  listLeasesToWake(command: Command): readonly string[] {
    const queue = ('lock' in command && this.state.locks[command.lock]) || []
    return queue.flatMap(({ lease }, position) => (lease !== command.lease && holds(queue, position) ? lease : []))
  }

  snapshot(): string {
    return JSON.stringify(this.state)
  }

  restore(snapshot: unknown): void {
    this.state = JSON.parse(snapshot as string)
  }
}
