/**
 * A Spanner-style database: replicated groups on several servers, and transactions that span them.
 * Source: Corbett et al., "Spanner", 2012. Read `node.ts` first.
 */

import type { Cluster } from '../../../harness/index.ts'
import { askStatuses, findLeaders } from '../shared/client.ts'
import { defineReferenceSystem, snapshotOption, toLogOptions } from '../shared/system.ts'
import { transactionClients } from '../shared/transactions/clients.ts'
import { bugs } from './bugs.ts'
import { SpannerNode } from './node.ts'
import { groups } from './placement.ts'

const strict = {
  model: 'strict-serializable',
  says:
    '"if the start of a transaction T2 occurs after the commit of a transaction T1, then the commit timestamp of T2 must be ' +
    'greater than the commit timestamp of T1": external consistency, for transactions with locks and for snapshots (Corbett and ' +
    'others 2012, section 4.1.2)',
  // Allow time for leases to expire, for elections, and for prepared transactions to be resolved.
  progressMs: 3500,
} as const
const linearizable = { ...strict, model: 'linearizable' } as const

const { predicate, set, ...clients } = transactionClients()

const ready = async (cluster: Cluster): Promise<void> => {
  const led = (await askStatuses(cluster)).flatMap((answer) => answer.led as readonly string[])
  if (led.length !== groups.length || new Set(led).size !== groups.length)
    throw new Error(`of ${groups.length} groups these have a leader: ${led.join(', ') || 'none'}`)
}

export default defineReferenceSystem(import.meta.filename, bugs, {
  summary: 'Spanner-style database: TrueTime, leases, two-phase commit',
  sizes: { default: 3, allowed: [3, 5] },
  options: {
    'uncertainty-ms': {
      type: 'integer',
      summary: 'largest uncertainty of the time with which a server takes part',
      unit: 'ms',
      min: 1,
      max: 60_000,
      default: 300,
    },
    'snapshot-after': snapshotOption(4, 20, 200),
  },
  spareDisks: 0,
  program: (world, options) =>
    new SpannerNode(world, { ...toLogOptions(options), uncertaintyMs: options['uncertainty-ms'] }),
  ready,
  primaries: findLeaders,
  clients,
  claims: () => ({
    'list-append': strict,
    'rw-register': strict,
    bank: strict,
    register: linearizable,
  }),
})
