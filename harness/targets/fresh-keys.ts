/**
 * Checkers assume that a run begins without data, but nodes that already run still hold what earlier runs wrote. So
 * each run moves its keys to a range of its own. The history has the workload's keys, and only the clients see others.
 */
import type { Call } from '../../checkers/core/history/history.ts'
import { wallTime } from '../base/clock.ts'
import type { Client, OpenClient } from '../plugin/client.ts'
import type { DataType } from '../plugin/data-types.ts'
import type { ClusterNode } from '../plugin/members.ts'
import type { System } from '../plugin/system.ts'

/** Runs take turns, and none uses this many keys in a second. The keys fit into 32 bits, and repeat after two days. */
const KEYS_PER_SECOND = 10_000
const PERIOD_S = 200_000

type Invoke = (client: Client, call: Call, signal: AbortSignal, offset: number) => Promise<Call['value']>

const withMovedKey: Invoke = (client, call, signal, offset) => {
  const { key = 0 } = call
  return client.invoke({ ...call, key: typeof key === 'number' ? key + offset : `${key}-${offset}` }, signal)
}

/** An answer of the wrong shape stays as it is, so that the run reports it. */
const moveSteps = (steps: unknown, offset: number): unknown =>
  Array.isArray(steps)
    ? steps.map((step) => (Array.isArray(step) && typeof step[1] === 'number' ? step.with(1, step[1] + offset) : step))
    : steps

const withMovedSteps: Invoke = async (client, call, signal, offset) =>
  moveSteps(await client.invoke({ ...call, value: moveSteps(call.value, offset) }, signal), -offset)

const asItIs: Invoke = (client, call, signal) => client.invoke(call, signal)

/** The data types that can run on old data. */
const INVOKERS: Partial<Readonly<Record<DataType, Invoke>>> = {
  register: withMovedKey,
  'read-write': withMovedKey,
  session: withMovedKey,
  object: withMovedKey,
  lock: withMovedKey,
  'multi-register': withMovedKey,
  'list-append': withMovedSteps,
  'rw-register': withMovedSteps,
  id: asItIs,
  leader: asItIs,
  commands: asItIs,
}

/** The clients of a system for nodes with old data. A `setUp` is trusted to clear what has no keys. */
export const withFreshKeys = ({ clients, setUp }: Pick<System, 'clients' | 'setUp'>) => {
  // Each run has node objects of its own, while its cluster is copied on the way.
  const offsets = new WeakMap<ClusterNode, number>()
  const choose = (): number => (Math.floor(wallTime().getTime() / 1000) % PERIOD_S) * KEYS_PER_SECOND
  const wrap =
    (open: OpenClient, invoke: Invoke): OpenClient =>
    async (context) => {
      const offset = offsets.getOrInsertComputed(context.cluster.nodes[0]!, choose)
      const client = await open(context)
      return {
        invoke: (call, signal) => invoke(client, call, signal, offset),
        close: () => client.close(),
        ...(client.safe && { safe: client.safe }),
        ...(client.servedBy && { servedBy: () => client.servedBy!() }),
        ...(client.sent && { sent: () => client.sent!() }),
      }
    }
  const all = Object.entries(clients) as [DataType, OpenClient][]
  const kept = all.filter(([type]) => type in INVOKERS || setUp !== undefined)
  const dropped = all.filter((entry) => !kept.includes(entry)).map(([type]) => type)
  return {
    clients: Object.fromEntries(
      kept.map(([type, open]) => [type, wrap(open, INVOKERS[type] ?? asItIs)]),
    ) as System['clients'],
    dropped,
  }
}
