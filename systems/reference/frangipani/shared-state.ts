/**
 * The two services below the file servers: Petal, a virtual disk that writes single blocks atomically, and the lock
 * service (section 6). One Raft group replicates both, so Petal can reject writes under an expired lease, as the end of
 * section 6 proposes.
 */
import type { Json } from '../../../harness/index.ts'
import type { StateMachine } from '../shared/logged-machine.ts'
import type { Bug } from './bugs.ts'

export const LEASE_MS = 500

export type Mode = 'read' | 'write'

export type Action =
  | { readonly f: 'renew' | 'expire' }
  | { readonly f: 'acquire'; readonly lock: string; readonly mode: Mode }
  | { readonly f: 'release'; readonly lock: string }
  | { readonly f: 'read'; readonly addresses: readonly string[] }
  | { readonly f: 'write'; readonly address: string; readonly content: Json }
  | { readonly f: 'recovered'; readonly dead: string }

/** Each command renews its lease. A lease has one command in flight at a time, and their numbers increase. */
export type Command = Action & { readonly lease: string; readonly number: number }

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

interface Claim {
  readonly lease: string
  readonly mode: Mode
}

interface State {
  readonly disk: Record<string, Json>
  readonly leases: Record<string, { number: number; state: 'live' | 'expired' | 'recovered' }>
  /** Each lock's queue: the holders, followed by the waiters. */
  readonly locks: Record<string, readonly Claim[]>
  /** The locks that have waiters. */
  contended: readonly string[]
}

/** Whether the claim at this queue position holds the lock: one writer or many readers, first come, first served. */
const holds = (queue: readonly Claim[], place: number): boolean =>
  place === 0 || queue.slice(0, place + 1).every(({ mode }) => mode === 'read')

export class SharedState implements StateMachine<Command, Result> {
  state: State = { disk: {}, leases: {}, locks: {}, contended: [] }

  constructor(private readonly bug: Bug | 'none') {}

  apply(command: Command): Result {
    const { leases, disk } = this.state
    leases[command.lease] ??= { number: 0, state: 'live' }
    const lease = leases[command.lease]!
    const mayAct = lease.state === 'live' || (this.bug === 'FR3' && command.f === 'write')
    // The expiry takes the number of the lease's next command, so it fails if the lease was renewed meanwhile.
    if (mayAct && command.number > lease.number) {
      lease.number = command.number
      this.execute(command)
      this.noteContended('lock' in command ? [command.lock] : [])
    }
    const contents =
      command.f === 'read' ? command.addresses.map((address) => disk[address] ?? null) : []
    return { isExpired: lease.state !== 'live', contents, ...this.findDuties(command.lease) }
  }

  private execute(command: Command): void {
    const { leases, disk, locks } = this.state
    const { lease } = command
    if (command.f === 'write') disk[command.address] = command.content
    if (command.f === 'acquire' || command.f === 'release') this.release(lease, [command.lock])
    if (command.f === 'acquire')
      locks[command.lock] = [...(locks[command.lock] ?? []), { lease, mode: command.mode }]
    if (command.f === 'expire') leases[lease]!.state = 'expired'
    if (command.f === 'expire' && this.bug === 'FR4') this.release(lease, Object.keys(locks))
    if (command.f === 'recovered') {
      leases[command.dead]!.state = 'recovered'
      this.release(command.dead, Object.keys(locks))
    }
  }

  private release(lease: string, names: readonly string[]): void {
    const { locks } = this.state
    for (const name of names)
      locks[name] = (locks[name] ?? []).filter((claim) => claim.lease !== lease)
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

      const place = queue.findIndex((claim) => claim.lease === lease)
      if (place >= 0 && holds(queue, place)) revoked.push(name)
      else if (place >= 0) isWaiting = true
    }
    // The oldest live lease recovers all others, so no two servers ever replay the same log.
    const oldest = (state: string) =>
      Object.keys(leases).find((name) => leases[name]!.state === state) ?? null
    return { isWaiting, revoked, recover: oldest('live') === lease ? oldest('expired') : null }
  }

  /** The other leases to wake after a command: the lock's holders, which have just got it or may have to release it. */
  listConcerned(command: Command): readonly string[] {
    const queue = ('lock' in command && this.state.locks[command.lock]) || []
    return queue.flatMap(({ lease }, place) =>
      lease !== command.lease && holds(queue, place) ? lease : [],
    )
  }

  snapshot(): string {
    return JSON.stringify(this.state)
  }

  restore(snapshot: unknown): void {
    this.state = JSON.parse(snapshot as string)
  }
}
