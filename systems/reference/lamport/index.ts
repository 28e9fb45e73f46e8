/**
 * State machine replication with Lamport clocks.
 * Source: Lamport, "Time, Clocks, and the Ordering of Events", 1978. Read `node.ts` first.
 */

import type { Cluster } from '../../../harness/index.ts'
import { askStatuses, openRegister, openSet } from '../shared/client.ts'
import { openLock } from '../shared/lock-client.ts'
import { defineReferenceSystem, snapshotOption, toLogOptions } from '../shared/system.ts'
import { batchOption } from '../shared/tuning.ts'
import { bugs } from './bugs.ts'
import { LamportNode } from './node.ts'

const store = {
  model: 'linearizable',
  says:
    '"a total ordering of events which is an extension of the partial ordering": all nodes execute all reads and writes in ' +
    'this order (Lamport 1978)',
} as const
const lock = {
  model: 'linearizable',
  says:
    '"a process which has been granted the resource must release it before it can be granted to another process" ' +
    '(Lamport 1978, condition I)',
} as const

const ready = async (cluster: Cluster): Promise<void> => {
  const behind = (await askStatuses(cluster)).filter((answer) => answer.behind !== 0).length
  if (behind > 0) throw new Error(`${behind} nodes have requests that are not executed`)
}

export default defineReferenceSystem(import.meta.filename, bugs, {
  summary: 'state machine replication with Lamport clocks',
  sizes: { default: 3, allowed: [2, 3, 5] },
  options: { 'snapshot-after': snapshotOption(3, 20, 1000), batch: batchOption(64, 8) },
  // Each node gets a unique role, because no other node can replace it and its disk must not be lost.
  members: (nodes) =>
    Array.from({ length: nodes }, (_, n) => {
      return { name: `n${n + 1}`, role: `process-${n + 1}`, serves: true }
    }),
  program: (world, options) => new LamportNode(world, toLogOptions(options)),
  ready,
  clients: { register: openRegister, set: openSet, lock: openLock },
  claims: () => ({ register: store, set: store, lock }),
})
