/**
 * A Dynamo-style quorum store.
 * Source: DeCandia et al., "Dynamo", 2007. Read `coordinator.ts` first.
 */
import type { Body, Cluster, Json, ReadWriteCall, RemovableSetCall, SetCall } from '../../../harness/index.ts'
import { askStatuses } from '../shared/client.ts'
import { connectedClient } from '../shared/connection.ts'
import { defineReferenceSystem } from '../shared/system.ts'
import { bugs } from './bugs.ts'
import { DynamoNode } from './node.ts'

/** A set is spread over many carts, each an object of its own. */
const PARTITIONS = 6
const CARTS_PER_PARTITION = 16
/** The partition that holds the removable set. Each element is stored as a separate object. */
const REMOVABLE_SET_PARTITION = 'cells/0'

export const openReadWrite = connectedClient<ReadWriteCall>(async ({ f, key: register, value }, request) => {
  const key = `register/${register}`
  if (f === 'write') {
    await request({ type: 'write', key, value })
    return value
  }
  return (valuesIn(await request({ type: 'read', key }))[key] ?? null) as number | null
})

export const openSet = connectedClient<SetCall>(async ({ f, value }, request) => {
  if (f === 'read') {
    const carts = Array.from({ length: PARTITIONS }, (_, partition) =>
      request({ type: 'read', key: `cart/${partition}` }),
    )
    const values = (await Promise.all(carts)).flatMap((body) => Object.values(valuesIn(body)))
    return values.flat() as readonly number[]
  }
  const cart = Math.floor(value / PARTITIONS) % CARTS_PER_PARTITION
  await request({ type: 'add', key: `cart/${value % PARTITIONS}/${cart}`, value })
  return value
})

export const openRemovableSet = connectedClient<RemovableSetCall>(async ({ f, value }, request) => {
  if (f === 'read') {
    const body = await request({ type: 'read', key: REMOVABLE_SET_PARTITION })
    return Object.values(valuesIn(body)) as readonly number[]
  }
  const kept = f === 'add' ? value : null
  await request({ type: 'write', key: `${REMOVABLE_SET_PARTITION}/${value}`, value: kept })
  return value
})

const valuesIn = ({ values }: Body): Readonly<Record<string, Json>> => values as Readonly<Record<string, Json>>

const strict = {
  model: 'linearizable',
  says:
    'registers without compare-and-set, with R + W > N, synchronous read repair, and a read before each write ' +
    '(Kleppmann, "Designing Data-Intensive Applications", chapter 9)',
} as const
const withRemoves = {
  model: 'eventual',
  says: 'replicas converge, and keep the tombstone of a removed element until all of them have it',
} as const
const sloppy = {
  model: 'eventual',
  says:
    '"an \'always writeable\' data store where no updates are rejected"; "all updates reach all ' +
    'replicas eventually" (DeCandia and others 2007, sections 2.3 and 4.4)',
} as const

const ready = async (cluster: Cluster): Promise<void> => {
  const answers = await askStatuses(cluster)
  const waiting = answers.filter(({ member, hints }) => member !== true || hints !== 0).length
  if (waiting > 0) throw new Error(`${waiting} nodes are joining, or keep hinted writes`)
}

export default defineReferenceSystem(import.meta.filename, bugs, {
  summary: 'Dynamo-style quorum store',
  // Five nodes are the minimum: with three home replicas down, a write still needs W = 2 fallback nodes.
  sizes: { default: 5, allowed: [5, 6] },
  options: {},
  // One disk may be lost, because a write is acknowledged only when two nodes have it.
  spareDisks: 1,
  program: (world, { bug }) => new DynamoNode(world, bug),
  ready,
  clients: { 'read-write': openReadWrite, set: openSet, 'removable-set': openRemovableSet },
  claims: () => ({ 'read-write': strict, set: sloppy, 'removable-set': withRemoves }),
})
