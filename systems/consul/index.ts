/**
 * Consul's key-value store from Debian 11, the last Debian release that packages it. Each client talks to one server
 * only, so partitioning that server also cuts off its clients.
 */

import { type Claim, defineSystem } from '../../harness/index.ts'
import { servers } from '../shared/nodes.ts'
import { openRegister, openSet } from './clients.ts'
import { primaries, ready, wallTime } from './health.ts'
import { openListAppend } from './list-append.ts'
import { openLock } from './locks.ts'
import { spec } from './nodes.ts'
import { consulOptions } from './options.ts'
import { openWatch } from './watch.ts'

const source = 'Consul, API: Consistency Modes'

const claimsByMode: Readonly<Record<string, Claim>> = {
  consistent: {
    model: 'linearizable',
    says: `"strongly consistent without caveats" (${source})`,
  },
  default: {
    model: 'linearizable-writes',
    says:
      '"strongly consistent in almost all cases. However, there is a small window in which a new leader may be elected during ' +
      `which the old leader may service stale values" (${source})`,
  },
  stale: {
    model: 'linearizable-writes',
    says: `"reads can be arbitrarily stale" (${source})`,
  },
}

export default defineSystem({
  summary: 'Consul key-value store (Raft)',
  image: { packages: ['consul'], release: 'bullseye' },
  version: '1.8.7',
  versions: { '1.7.3': { conda: ['consul=1.7.3'], arm64: 'none' } },
  upgrades: { steps: ['1.7.3', '1.8.7'] },
  sizes: { default: 3, allowed: [1, 3, 5] },
  options: consulOptions,
  members: servers('c'),
  spec,
  hasAllInDataFolder: true,
  ready,
  // The readiness timeout is long because servers try to reconnect only every 30 seconds after a partition.
  readyMs: 120_000,
  primaries,
  wallTime,
  clients: {
    register: openRegister,
    set: openSet,
    'list-append': openListAppend,
    lock: openLock,
    watch: openWatch,
  },
  claims({ reads }) {
    const values = claimsByMode[reads]!
    return {
      register: values,
      set: values,
      'list-append': {
        model: reads === 'consistent' ? 'strict-serializable' : 'serializable',
        says: `"updates or fetches of multiple keys inside a single, atomic transaction" (Consul, API: Transactions); ${values.says}`,
      },
      lock: {
        model: 'linearizable',
        says:
          'the lease of a session "represents a lower bound for invalidation; that is, Consul will not expire the session before ' +
          'the TTL is reached" (Consul, Sessions)',
      },
      watch: {
        model: values.model === 'linearizable' ? 'linearizable' : 'eventual',
        says:
          'a blocking query waits "for any changes subsequent to that index" (Consul, API: Blocking Queries); ' +
          values.says,
      },
    }
  },
})
