/**
 * An Aurora-style database: six storage nodes in three zones, and database instances, of which one writes and the
 * others read.
 * Source: Verbitski et al., "Amazon Aurora", 2017. Read `writer.ts` first.
 */
import type { Cluster, Json, Member, MultiRegisterCall } from '../../../harness/index.ts'
import { askStatuses, findLeaders, openRegisterWithLocalReads, openSet, retryingClient } from '../shared/client.ts'
import { defineReferenceSystem, namesWithRole } from '../shared/system.ts'
import { tuningOption } from '../shared/tuning.ts'
import { bugs } from './bugs.ts'
import { Database } from './database.ts'
import type { PageAccess, Statement } from './statements.ts'
import { StorageNode } from './storage.ts'
import { ZONES } from './volume.ts'

const claim = {
  model: 'linearizable',
  says:
    'a commit is acknowledged when the volume-durable LSN has passed it (Verbitski and others 2017, section 4.2.2), and replicas ' +
    'with GLOBAL read consistency see all earlier commits',
} as const

const STORAGE_NODES = 6

const members = (nodes: number): readonly Member[] => [
  ...ZONES.slice(0, nodes - STORAGE_NODES).map((zone) => {
    return { name: `db-${zone}`, role: 'database', serves: true }
  }),
  ...ZONES.flatMap((zone) => [1, 2].map((n) => ({ name: `${zone}${n}`, role: 'storage', serves: false }))),
]

const ready = async (cluster: Cluster): Promise<void> => {
  const answers = await askStatuses(cluster)
  const writers = answers.filter(({ leads }) => leads === true).length
  const joining = answers.filter(({ member }) => member === false).length
  if (writers !== 1 || joining > 0) throw new Error(`${writers} writers, ${joining} storage nodes are still joining`)
}

/** Writes go to the writer, reads to the client's own database, which may be a read replica. */
const openMultiRegister = retryingClient<MultiRegisterCall, Statement>(
  (execute) =>
    async ({ key, value: accesses }, signal) => {
      const pages = accesses.map(([, register]) => `registers/${key}/${register}`)
      const isReadOnly = accesses.every(([kind]) => kind === 'r')
      const statement: Statement = isReadOnly
        ? { f: 'read', keys: pages }
        : { f: 'txn', accesses: accesses.map(([f, , v], n): PageAccess => [f, pages[n]!, v]) }
      const results = (await execute(statement, signal)).value as readonly Json[]
      const values = isReadOnly ? results : results.map((one) => (one as readonly Json[])[2]!)
      return accesses.map(([f, register], n) => [f, register, values[n] as number | null] as const)
    },
  'own-node',
)

export default defineReferenceSystem(import.meta.filename, bugs, {
  summary: 'Aurora-style database: six storage nodes in three zones',
  sizes: { default: 9, allowed: [8, 9] },
  options: { batch: tuningOption('maximum number of log records in one gossip message', 256, 16) },
  members,
  program: (world, { bug, batch }, { role }, peers) => {
    const [storage, databases] = ['storage', 'database'].map((one) => namesWithRole(peers, one))
    const options = { bug, batch, storage: storage!, databases: databases! }
    return role === 'database' ? new Database(world, options) : new StorageNode(world, options)
  },
  ready,
  primaries: findLeaders,
  clients: {
    register: openRegisterWithLocalReads,
    set: openSet,
    'multi-register': openMultiRegister,
  },
  claims: () => ({ register: claim, set: claim, 'multi-register': claim }),
})
