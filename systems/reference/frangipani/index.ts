/**
 * Frangipani: file servers that share a virtual disk, which three further nodes replicate.
 * Source: Thekkath et al., "Frangipani", 1997. Read `cache.ts` first.
 */
import { type Call, type DirectoryCall, type ReadWriteCall, Refused } from '../../../harness/index.ts'
import { requireLeaders } from '../shared/client.ts'
import { connectedClient } from '../shared/connection.ts'
import { declareBackEnds, defineReferenceSystem, namesWithRole, servers } from '../shared/system.ts'
import { tuningOption } from '../shared/tuning.ts'
import { bugs } from './bugs.ts'
import { FileServer } from './file-server.ts'
import { PetalServer } from './petal.ts'

const openClient = <C extends Call>() =>
  connectedClient<C>(async ({ f, key, value }, request) => {
    const answer = await request({ type: f, key, value })
    if (answer.value === false) throw new Refused(value)
    return answer.value
  })

const claim = {
  model: 'linearizable',
  says:
    '"changes made to a file or directory on one machine are immediately visible on all others" (Thekkath and ' +
    'others 1997, section 2.1)',
} as const

export default defineReferenceSystem(import.meta.filename, bugs, {
  summary: 'Frangipani: coherent write-back caches and per-server logs on a shared virtual disk',
  // No disk may be lost, because Petal's Raft membership is fixed and a replica cannot rejoin.
  spareDisks: 0,
  sizes: { default: 6, allowed: [5, 6] },
  options: { 'log-records': tuningOption('records in the circular log of a file server', 8, 3) },
  members: (nodes) => [...servers(nodes - 3), ...declareBackEnds('p', 'petal', 3)],
  program: (world, { bug, 'log-records': logRecords }, { role }, peers) =>
    role === 'petal'
      ? new PetalServer(world, namesWithRole(peers, 'petal'), bug)
      : new FileServer(world, namesWithRole(peers, 'petal'), bug, logRecords),
  ready: requireLeaders(1),

  clients: { directory: openClient<DirectoryCall>(), 'read-write': openClient<ReadWriteCall>() },
  claims: () => ({ directory: claim, 'read-write': claim }),
})
