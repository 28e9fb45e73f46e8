/**
 * Primary-backup replication. One node is the view service; of the servers one is the primary, one its backup, and the
 * others are idle.
 * Source: MIT 6.824, lab 2 of 2013. Read `view-service.ts` first.
 */

import type { Cluster } from '../../../harness/index.ts'
import { askStatuses, findLeaders, openRegister, openSet } from '../shared/client.ts'
import { defineReferenceSystem, namesWithRole, servers, snapshotOption, toLogOptions } from '../shared/system.ts'
import { batchOption } from '../shared/tuning.ts'
import { bugs } from './bugs.ts'
import { Server } from './server.ts'
import { ViewService } from './view-service.ts'

const claim = {
  model: 'linearizable',
  says: 'a request has been executed at the backup before it is answered (MIT 6.824, lab 2 of 2013: "at-most-once", linearizable)',
} as const

const ready = async (cluster: Cluster): Promise<void> => {
  const [, ...answers] = await askStatuses(cluster)
  const primaries = answers.filter(({ leads }) => leads === true)
  const views = new Set(answers.map(({ view }) => view))
  if (primaries.length !== 1 || views.size !== 1 || typeof primaries[0]!.backup !== 'string')
    throw new Error(`${primaries.length} primaries, ${views.size} views`)
}

export default defineReferenceSystem(import.meta.filename, bugs, {
  summary: 'primary-backup replication with a view service',
  // No disk may be lost, because the primary may be the only server that has all the data.
  spareDisks: 0,
  sizes: { default: 4, allowed: [4, 6] },
  options: { 'snapshot-after': snapshotOption(5, 100), batch: batchOption(64, 4) },
  members: (nodes) => [{ name: 'v1', role: 'view-service', serves: false }, ...servers(nodes - 1)],
  program: (world, options, { role }, peers) => {
    if (role === 'view-service') return new ViewService(world, namesWithRole(peers, 'server'), options.bug)
    return new Server(world, {
      ...toLogOptions(options),
      viewService: namesWithRole(peers, 'view-service')[0]!,
    })
  },
  ready,
  primaries: findLeaders,
  clients: { register: openRegister, set: openSet },
  claims: () => ({ register: claim, set: claim }),
})
