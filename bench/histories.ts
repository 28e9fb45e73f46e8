/** Generates the histories on which checkers are timed, by simulating clients of a correct service. */
import type { Call, EventInput } from '../checkers/core/history/history.ts'

/** Returns a random integer below a limit. The same seed gives the same sequence. */
export type Random = (below: number) => number

export const createRandom = (seed: number): Random => {
  let state = seed
  return (below) => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0
    return Math.floor((state / 2 ** 32) * below)
  }
}

export interface SimulatedService {
  /** Chooses the next operation of a client. */
  nextCall(client: number): Call
  /** Applies an operation and returns its completion. */
  perform(call: Call, client: number): { readonly type: 'ok' | 'fail'; readonly value: unknown }
}

export interface LoadOptions {
  readonly operations: number
  readonly clients: number
  /** The number of indeterminate operations per thousand. */
  readonly unknownPerMille?: number
  readonly seed?: number
}

/**
 * Simulates concurrent clients of a service, and passes each history event to `emit`. An operation takes effect at a
 * random moment between its invocation and its completion.
 */
export const simulateClients = (
  { operations, clients, unknownPerMille = 0, seed = 7 }: LoadOptions,
  createService: (random: Random) => SimulatedService,
  emit: (event: EventInput) => void,
): void => {
  const random = createRandom(seed)
  const service = createService(random)
  const processes = Array.from({ length: clients }, (_, client) => client)
  const open = new Map<number, { call: Call; answer?: ReturnType<SimulatedService['perform']> }>()
  let time = 0
  for (let completed = 0; completed < operations;) {
    const client = random(clients)
    const running = open.get(client)
    time += 1000 + random(100_000)
    const shared = { process: processes[client]!, time }
    if (running === undefined) {
      const call = service.nextCall(client)
      open.set(client, { call })
      emit({ ...shared, ...call, type: 'invoke' })
      continue
    }
    const { call } = running
    running.answer ??= service.perform(call, client)
    if (random(2) === 0) continue
    open.delete(client)
    completed++
    const isUnknown = random(1000) < unknownPerMille
    if (isUnknown) processes[client]! += clients
    emit({ ...shared, ...call, ...(isUnknown ? { type: 'info' } : running.answer) })
  }
}

interface Registers {
  readonly keys: number
  /** The number of distinct values to write. If absent, written values are unique. */
  readonly values?: number
  /** How many writes a client's replica may lag behind. If absent, all clients read a single copy. */
  readonly lag?: number
}

/** Simulates read/write registers. Without `lag`, clients also use compare-and-set. */
export const createRegisterService =
  ({ keys, values, lag }: Registers) =>
  (random: Random): SimulatedService => {
    const current = new Map<unknown, unknown>()
    const log: (readonly [key: unknown, value: unknown])[] = []
    const replicas = new Map<number, { applied: number; readonly state: Map<unknown, unknown> }>()
    let written = 0
    const nextValue = (): number => (values === undefined ? ++written : random(values))
    const replicaOf = (client: number, behind: number): ReadonlyMap<unknown, unknown> => {
      const replica = replicas.getOrInsertComputed(client, () => ({ applied: 0, state: new Map() }))
      while (replica.applied < log.length - behind) replica.state.set(...log[replica.applied++]!)
      return replica.state
    }
    return {
      nextCall: () => {
        const key = random(keys)
        const f = ['read', 'write', lag === undefined ? 'cas' : 'write'][random(3)]!
        const value = f === 'read' ? null : nextValue()
        return { f, key, value: f === 'cas' ? [current.get(key) ?? null, value] : value }
      },
      perform: ({ f, key, value }, client) => {
        if (f === 'read') {
          const copy = lag === undefined ? current : replicaOf(client, random(lag))
          return { type: 'ok', value: copy.get(key) ?? null }
        }
        const saw = current.get(key) ?? null
        const [from, to] = f === 'cas' ? (value as readonly unknown[]) : [saw, value]
        if (saw !== from) return { type: 'fail', value: [from, to, saw] }
        current.set(key, to)
        if (lag !== undefined) {
          log.push([key, to])
          // Bring the writer's replica up to date, so that a client reads its own writes.
          replicaOf(client, 0)
        }
        return { type: 'ok', value }
      },
    }
  }

/** Simulates a FIFO queue of unique elements. */
export const createQueueService = (random: Random): SimulatedService => {
  const elements: number[] = []
  let enqueued = 0
  let head = 0
  return {
    nextCall: () => (random(2) === 0 ? { f: 'enqueue', value: ++enqueued } : { f: 'dequeue', value: null }),
    perform: ({ f, value }) => {
      if (f === 'enqueue') elements.push(value as number)
      else if (head < elements.length) return { type: 'ok', value: elements[head++] }
      return { type: 'ok', value }
    },
  }
}
