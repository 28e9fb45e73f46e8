/**
 * The key-value and timestamp services that Maelstrom offers to nodes (jepsen-io/maelstrom, doc/services.md). Each
 * store really shows the anomalies that its consistency model allows.
 */
import { isDeepStrictEqual } from 'node:util'
import type { Body, Message } from '../../../plugin/program.ts'
import type { Random } from '../../../plugin/random.ts'
import { type ErrorName, errorCodes } from '../node/message-errors.ts'

/**
 * Answers a request. As in Maelstrom, unknown types are ignored, because a node might answer each error with another
 * error.
 */
export type Service = (request: Message) => Body | undefined

export const serviceNames = ['lin-kv', 'seq-kv', 'lww-kv', 'lin-tso'] as const

/** Called when a read returns a stale value. */
type OnStale = (description: string) => void

const forStore =
  (service: Service): Service =>
  (request) =>
    ['read', 'write', 'cas'].includes(request.body.type) ? service(request) : undefined

export const createServices = (random: Random, onStale: OnStale = () => {}): ReadonlyMap<string, Service> => {
  let stamp = 0
  const oracle: Service = ({ body: { type } }) => (type === 'ts' ? { type: 'ts_ok', ts: stamp++ } : undefined)
  return new Map<(typeof serviceNames)[number], Service>([
    ['lin-kv', forStore(createOrderedStore(0, random, onStale))],
    ['seq-kv', forStore(createOrderedStore(MAX_LAG, random.fork('seq-kv'), onStale))],
    ['lww-kv', forStore(createReplicatedStore(random.fork('lww-kv')))],
    ['lin-tso', oracle],
  ])
}

/** How many of the latest writes a read of `seq-kv` may miss. */
const MAX_LAG = 31

interface Version {
  readonly stamp: number
  readonly value: unknown
}

const refuse = (name: ErrorName, text: string): Body => ({
  type: 'error',
  code: errorCodes[name].code,
  text,
})

/** Applies a request to a version of a key. Returns the reply, and the value to write, if any. */
const execute = (body: Body, current: Version | undefined): readonly [Body, written?: unknown] => {
  const missing = [refuse('key-does-not-exist', 'key does not exist')] as const
  if (body.type === 'write') return [{ type: 'write_ok' }, body.value ?? null]
  if (body.type === 'read') return current ? [{ type: 'read_ok', value: current.value }] : missing
  if (current === undefined && !body.create_if_not_exists) return missing
  const { from = null, to = null } = body
  if (current === undefined || isDeepStrictEqual(current.value, from)) return [{ type: 'cas_ok' }, to]
  const text = `current value ${JSON.stringify(current.value)} is not ${JSON.stringify(from)}`
  return [refuse('precondition-failed', text)]
}

/**
 * A sequentially consistent store, which is linearizable if `maxLag` is 0. Writes are totally ordered. A request that
 * changes nothing sees a random state at most `maxLag` writes old, and never older than the last state that its node
 * saw. Any other request runs on the latest state.
 *
 * Example: after n0 writes x = 1 and x = 2, n0 reads 2. n1 may read 1 and then 2, but not 2 and then 1.
 */
const createOrderedStore = (maxLag: number, random: Random, onStale: OnStale): Service => {
  const store = new Map<string, readonly Version[]>()
  const seen = new Map<string, number>()
  let latest = 0
  return ({ src, dest, body }) => {
    const key = JSON.stringify(body.key)
    const versions = store.get(key) ?? []
    const at = random.int(Math.max(seen.get(src) ?? 0, latest - maxLag), latest)
    const old = versions.findLast(({ stamp }) => stamp <= at)
    const [oldAnswer, change] = execute(body, old)
    seen.set(src, at)
    if (body.type === 'read' && !isDeepStrictEqual(old?.value, versions.at(-1)?.value)) {
      const [found, current] = [old, versions.at(-1)].map(
        (one) => JSON.stringify(one?.value)?.slice(0, 60) ?? 'nothing',
      )
      onStale(
        `${dest} answered a read of ${key?.slice(0, 60)} by ${src} with ${found} instead of ${current}, as it may`,
      )
    }
    if (change === undefined || isDeepStrictEqual(change, old?.value)) return oldAnswer
    const [answer, value] = execute(body, versions.at(-1))
    if (value !== undefined) store.set(key, [...versions, { stamp: ++latest, value }].slice(-maxLag - 1))
    seen.set(src, latest)
    return answer
  }
}

/**
 * A last-write-wins store: two replicas with Lamport clocks. A random replica serves each request, and half of the time
 * it first merges the other replica's version of the key.
 */
const createReplicatedStore = (random: Random): Service => {
  // One clock is even and the other odd, so timestamps never tie.
  const replicas = [0, 1].map((clock) => ({ clock, store: new Map<string, Version>() }))
  return ({ body }) => {
    const key = JSON.stringify(body.key)
    const replica = random.pick(replicas)
    const merged = random.pick(replicas).store.get(key)
    if (merged !== undefined && merged.stamp > (replica.store.get(key)?.stamp ?? 0)) replica.store.set(key, merged)
    const current = replica.store.get(key)
    const [answer, value] = execute(body, current)
    if (value === undefined) return answer
    do replica.clock += replicas.length
    while (replica.clock <= (current?.stamp ?? 0))
    replica.store.set(key, { stamp: replica.clock, value })
    return answer
  }
}
