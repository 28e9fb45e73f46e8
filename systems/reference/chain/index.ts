/**
 * Chain replication and CRAQ. One node is the master, the others are the chain.
 * Source: van Renesse and Schneider, "Chain Replication", 2004. Read `server.ts` first.
 */

import type { Cluster } from '../../../harness/index.ts'
import { askStatuses, findLeaders, openRegister, openRegisterWithLocalReads, openSet } from '../shared/client.ts'
import { defineReferenceSystem, namesWithRole, servers, snapshotOption, toLogOptions } from '../shared/system.ts'
import { batchOption } from '../shared/tuning.ts'
import { bugs } from './bugs.ts'
import { Master } from './master.ts'
import { Server } from './server.ts'

const claim = {
  model: 'linearizable',
  says:
    '"strong consistency guarantees" (van Renesse and Schneider 2004, section 1), ' +
    'also with reads at every node (Terrace and Freedman 2009, section 2.3)',
} as const

const ready = async (cluster: Cluster): Promise<void> => {
  const [master, ...servers] = cluster.nodes
  await askStatuses(cluster, [master!])
  const answers = await askStatuses(cluster, servers)
  const heads = answers.filter(({ leads }) => leads === true)
  const epochs = new Set(answers.map(({ epoch }) => epoch))
  const length = heads[0]?.length ?? 0
  if (heads.length !== 1 || epochs.size !== 1 || length !== answers.length)
    throw new Error(
      `${heads.length} heads and ${epochs.size} epochs; the head knows ${length} of ${answers.length} servers`,
    )
}

export default defineReferenceSystem(import.meta.filename, bugs, {
  summary: 'chain replication and CRAQ',
  // No disk may be lost, because a single server may be the only one with all acknowledged updates.
  spareDisks: 0,
  sizes: { default: 4, allowed: [4, 6] },
  options: {
    reads: {
      type: 'choice',
      summary: 'who answers reads: the tail (chain replication) or any node (CRAQ)',
      choices: ['tail', 'any'],
      default: 'any',
    },
    'snapshot-after': snapshotOption(5, 100),
    batch: batchOption(64, 8),
  },
  members: (nodes) => [{ name: 'm1', role: 'manager', serves: false }, ...servers(nodes - 1)],
  program: (world, options, { role }, peers) => {
    if (role === 'manager') return new Master(world, namesWithRole(peers, 'server'))
    return new Server(world, {
      ...toLogOptions(options),
      master: namesWithRole(peers, 'manager')[0]!,
    })
  },
  ready,
  primaries: findLeaders,
  clients: {
    register: (context) =>
      context.options.reads === 'tail' ? openRegister(context) : openRegisterWithLocalReads(context),
    set: openSet,
  },
  claims: () => ({ register: claim, set: claim }),
})
