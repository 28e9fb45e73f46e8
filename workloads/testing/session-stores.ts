/**
 * For tests: three replicas that receive each write late and in any order. Each store adds exactly the session
 * guarantees of one promise, as a store with session tokens does (Terry et al. 1994).
 */
import { type Call, Refused, random } from '../../harness/index.ts'
import type { CallHandler, World } from './mutants/store.ts'

/** Every replica has each write after this time. */
export const MAX_LAG_MS = 600

export interface Guarantees {
  /** A session sees its own writes. */
  readonly own?: true
  /** A session goes on seeing the writes that it has seen. */
  readonly keeps?: true
  /** A write brings along the earlier writes of its session. */
  readonly afterWrites?: true
  /** A write brings along the writes that its session has read. */
  readonly afterReads?: true
  /** The write that a session has learned last wins, so sessions may disagree for ever. Otherwise the newest wins. */
  readonly byArrival?: true
}

const causal = { own: true, keeps: true, afterWrites: true, afterReads: true } as const

export const guaranteesByPromise: Readonly<Record<string, Guarantees>> = {
  causal,
  'causal-memory': { ...causal, byArrival: true },
  pram: { own: true, keeps: true, afterWrites: true, byArrival: true },
  'writes-follow-reads': { keeps: true, afterReads: true },
  'monotonic-writes': { keeps: true, afterWrites: true },
  'monotonic-reads': { keeps: true },
  'read-your-writes': { own: true },
  eventual: {},
}

interface Write {
  readonly call: Call
  readonly value: unknown
  readonly after: readonly Write[]
  /** When each node has it, ms. */
  readonly arrivals: Readonly<Record<string, number>>
}

interface Session {
  readonly written: Write[]
  readonly read: Set<Write>
  /** In the order in which the session has learned them. */
  seen: Set<Write>
}

const learn = (seen: Set<Write>, write: Write): void => {
  if (seen.has(write)) return
  for (const earlier of write.after) learn(seen, earlier)
  seen.add(write)
}

/** One in this many calls gets no answer. Such a write may still take effect, also much later. */
const CALLS_PER_TIMEOUT = 100

export const createSessionStore = (world: World, guarantees: Guarantees): CallHandler<Call> => {
  const chance = random(1)
  const writes: Write[] = []
  const sessions = new Map<number, Session>()
  const look = (session: Session, node: string): readonly Write[] => {
    if (!guarantees.keeps) session.seen = new Set(guarantees.own ? session.written : [])
    for (const write of writes) if (write.arrivals[node]! <= world.now()) learn(session.seen, write)
    return guarantees.byArrival ? [...session.seen] : writes.filter((write) => session.seen.has(write))
  }
  const perform = (call: Call, session: Session, node: string): unknown => {
    const visible = look(session, node).filter((write) => write.call.key === call.key)
    const isSet = call.key === undefined
    const [from, to] = call.f === 'cas' ? (call.value as readonly number[]) : [undefined, call.value]
    if (call.f === 'read' || call.f === 'cas') {
      for (const write of isSet ? visible : visible.slice(-1)) session.read.add(write)
      const found = isSet ? visible.map(({ value }) => value) : (visible.at(-1)?.value ?? null)
      if (call.f === 'read') return found
      if (found !== from) throw new Refused([from, to, found])
    }
    const lagMs = (other: string): number => (other === node ? 0 : chance.int(0, MAX_LAG_MS))
    const write = {
      call,
      value: to,
      after: [
        ...(guarantees.afterWrites ? session.written.slice(-1) : []),
        ...(guarantees.afterReads ? session.read : []),
      ],
      arrivals: Object.fromEntries(['n1', 'n2', 'n3'].map((other) => [other, world.now() + lagMs(other)])),
    }
    writes.push(write)
    session.written.push(write)
    if (guarantees.own) learn(session.seen, write)
    return call.value
  }
  return async (call, { id, node }) => {
    const session = sessions.getOrInsertComputed(id, () => ({ written: [], read: new Set(), seen: new Set() }))
    if (chance.int(1, CALLS_PER_TIMEOUT) > 1) return perform(call, session, node)
    if (call.f !== 'read' && chance.int(0, 1) === 0)
      void world
        .sleep(chance.int(0, MAX_LAG_MS))
        .then(() => perform(call, session, node))
        .catch(() => {})
    throw new Error('no answer')
  }
}
