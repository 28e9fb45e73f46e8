/**
 * The key-value store that most systems here replicate, as a deterministic state machine: registers with
 * compare-and-set and lists. It keeps each client's last request with its result, so a retried request
 * gets the same answer and is not executed again (Ongaro, "Consensus: Bridging Theory and Practice", 2014, section
 * 6.3).
 */
import type { Json } from '../../../harness/index.ts'

export type Command =
  | { readonly f: 'read'; readonly key: string }
  | { readonly f: 'write'; readonly key: string; readonly value: Json }
  | { readonly f: 'cas'; readonly key: string; readonly from: Json; readonly to: Json }
  /** Appends to a list, and returns the list's new length. */
  | { readonly f: 'append'; readonly key: string; readonly value: Json }

/** A command with its client's name and sequence number. Each client's numbers increase. */
export interface Request<C = Command> {
  readonly client: string
  readonly number: number
  readonly command: C
}

export interface Result {
  /** What the command read or wrote. */
  readonly value: Json
  /** Whether a compare-and-set succeeded. */
  readonly swapped?: boolean
}

export class Store {
  /** The value of each key. `append` mutates lists in place, so reads, writes and snapshots copy them. */
  private values = new Map<string, Json>()
  private sessions = new Map<string, { readonly number: number; readonly result: Result }>()

  /** @param remembersRequests whether retried requests are deduplicated */
  constructor(private readonly remembersRequests = true) {}

  apply({ client, number, command }: Request): Result {
    const last = this.sessions.get(client)
    if (this.remembersRequests && last !== undefined && number <= last.number) return last.result
    const result = this.execute(command)
    if (command.f !== 'read') this.sessions.set(client, { number, result })
    return result
  }

  /** Returns null if the key was never written. */
  read(key: string): Json {
    return copyOf(this.values.get(key) ?? null)
  }

  /** Returns the reply to a command without executing it. Seeded bugs use this to answer too early. */
  predict(command: Exclude<Command, { readonly f: 'read' }>): Result {
    const value = this.read(command.key)
    return command.f === 'cas' ? { value, swapped: value === command.from } : { value }
  }

  snapshot(without?: 'sessions') {
    const sessions = [...this.sessions].map(([client, { number, result }]) => {
      const { value, swapped } = result
      return [client, number, value, swapped ?? null] as const
    })
    const values = [...this.values].map(([key, value]) => [key, copyOf(value)] as const)
    return { values, sessions: without === 'sessions' ? [] : sessions }
  }

  restore(snapshot: unknown): void {
    const { values, sessions } = snapshot as ReturnType<Store['snapshot']>
    this.values = new Map(values.map(([key, value]) => [key, copyOf(value)]))
    this.sessions = new Map(
      sessions.map(([client, number, value, swapped]) => [
        client,
        { number, result: swapped === null ? { value } : { value, swapped } },
      ]),
    )
  }

  private execute(command: Command): Result {
    if (command.f === 'append') return this.append(command.key, command.value)
    const { after, result } = evaluate(command, this.read(command.key))
    if (after !== undefined) this.values.set(command.key, copyOf(after))
    return result
  }

  /** Appends in place: `evaluate` would copy a list that may be long. */
  private append(key: string, value: Json): Result {
    const list = (this.values.get(key) ?? []) as Json[]
    list.push(value)
    this.values.set(key, list)
    return { value: list.length }
  }
}

/** Executes a command on a key that holds `value`. `after` is the new value, if the command changes it. */
export const evaluate = (command: Command, value: Json): { readonly result: Result; readonly after?: Json } => {
  switch (command.f) {
    case 'read':
      return { result: { value } }
    case 'write':
      return { result: { value: command.value }, after: command.value }
    case 'cas': {
      const swapped = value === command.from
      return { result: { value, swapped }, ...(swapped ? { after: command.to } : {}) }
    }
    case 'append': {
      const after = [...((value ?? []) as readonly Json[]), command.value]
      return { result: { value: after.length }, after }
    }
  }
}

const copyOf = (value: Json): Json => (Array.isArray(value) ? [...value] : value)
