/**
 * etcd from Debian (3.4 unless another version is chosen), with default settings. Each client talks to one member only,
 * so partitioning that member also cuts off its clients.
 */

import { type Claim, defineSystem } from '../../harness/index.ts'
import { servers } from '../shared/nodes.ts'
import { openRegister, openSet } from './clients.ts'
import { openCommands } from './commands.ts'
import { primaries, ready, wallTime } from './health.ts'
import { openListAppend } from './list-append.ts'
import { openLock, openLockedSet } from './locks.ts'
import { commands } from './maintenance.ts'
import { membership } from './membership.ts'
import { spec } from './nodes.ts'
import { etcdOptions } from './options.ts'
import { openWatch } from './watch.ts'

const source = 'etcd 3.4, learning/api_guarantees'

export default defineSystem({
  summary: 'etcd key-value store (Raft)',
  image: { packages: ['etcd-server'] },
  version: '3.4.23',
  versions: {
    '3.3.25': { packages: ['etcd-server'], release: 'bullseye' },
    '3.5.16': { packages: ['etcd-server'], release: 'trixie' },
    '3.5.30': { packages: ['etcd-server=3.5.30*'], release: 'sid' },
  },
  upgrades: { steps: ['3.4.23', '3.5.16', '3.5.30'] },
  sizes: { default: 5, allowed: [1, 3, 5] },
  options: etcdOptions,
  members: servers('n'),
  spec,
  hasAllInDataFolder: true,
  ready,
  primaries,
  wallTime,
  membership,
  commands,
  // A member that is removed, or that the others do not expect at its start, logs a fatal error and ends.
  stopsAfter: 'membership',
  clients: {
    register: openRegister,
    set: (context) => (context.options.set === 'keys' ? openSet : openLockedSet)(context),
    lock: openLock,
    'list-append': openListAppend,
    watch: openWatch,
    commands: openCommands,
  },
  claims({ reads, set }) {
    // etcd 3.4 documents no model for serializable reads, so use the claim of 3.3: sequential consistency. The claim
    // holds because a client stays with one member, which applies a write before acknowledging it. Writes stay
    // linearizable.
    const values: Claim =
      reads === 'serializable'
        ? {
            model: 'ordered-sequential',
            says:
              `serializable reads "may access stale data with respect to quorum" (${source}); ` +
              '"all API calls ensure sequential consistency" (3.3, the same page)',
          }
        : {
            model: 'linearizable',
            says: `"etcd ensures linearizability for all other operations by default" (${source})`,
          }
    const lock: Claim = {
      model: 'best-effort',
      says:
        'a lock alone excludes nobody: "users must validate the version number of the keys" that it protects ' +
        '(etcd, learning/why, Notes on the usage of lock and lease)',
    }
    const transactions: Claim = {
      model: reads === 'serializable' ? 'serializable' : 'strict-serializable',
      says: `"etcd ensures durability and strict serializability for all KV api calls" (${source})`,
    }
    const watch: Claim = {
      model: reads === 'serializable' ? 'eventual' : 'linearizable',
      says:
        'reads and writes are linearizable; watches are "ordered", "unique", "reliable", "atomic", "resumable" and ' +
        `"bookmarkable" (${source})`,
    }
    return {
      register: values,
      set: set === 'locked' ? lock : values,
      lock,
      'list-append': transactions,
      watch,
      commands: transactions,
    }
  },
})
