/**
 * ZooKeeper 3.8 from Debian. Each server answers its clients' reads from its own copy and forwards their writes to the
 * leader.
 */

import { defineSystem } from '../../harness/index.ts'
import { servers } from '../shared/nodes.ts'
import { clients } from './clients.ts'
import { primaries, ready, wallTime } from './health.ts'
import { spec } from './nodes.ts'
import { zookeeperOptions } from './options.ts'
import { openWatch } from './watch.ts'

const source = 'ZooKeeper, Internals: Consistency Guarantees'

const plainReads =
  '"write operations in ZooKeeper are linearizable", "reads are sequentially consistent" and "can return ' +
  `potentially stale data" (${source})`

const syncedReads =
  '"a common pattern to work around [stale reads] is to issue a sync"; often believed to be enough, but "this ' +
  `too does not strictly guarantee up-to-date data" when two servers think they lead (${source})`

export default defineSystem({
  summary: 'ZooKeeper coordination service (Zab)',
  image: { packages: ['libzookeeper-java', 'openjdk-17-jre-headless'] },
  version: '3.8.0',
  versions: {
    '3.9.3': { packages: ['libzookeeper-java', 'openjdk-21-jre-headless'], release: 'trixie' },
    '3.9.6': { packages: ['libzookeeper-java=3.9.6*', 'openjdk-21-jre-headless'], release: 'sid' },
  },
  upgrades: { steps: ['3.8.0', '3.9.3', '3.9.6'] },
  sizes: { default: 3, allowed: [3, 5] },
  options: zookeeperOptions,
  members: servers('z'),
  spec,
  hasAllInDataFolder: true,
  ready,
  primaries,
  wallTime,
  clients: { ...clients, watch: openWatch },
  claims({ reads }) {
    const says = reads === 'plain' ? plainReads : syncedReads
    // A `sync` asks no quorum, so a leader that has been replaced may still answer it.
    const model = 'ordered-sequential'
    return {
      register: { model, says },
      set: { model, says },
      session: { model: 'ordered-sequential', says: plainReads },
      'watched-register': {
        model: 'eventual',
        says: '"a client will see a watch event for a znode it is watching before seeing the new data" (Programmer\'s Guide, Watches)',
      },
      lock: {
        model: 'linearizable',
        says: '"at any snapshot in time no two clients think they hold the same lock" (Recipes, Locks)',
      },
      watch: {
        model: 'eventual',
        says:
          'a persistent watch "does not get removed when triggered" (AddWatchMode); "the order of watch events from ' +
          'ZooKeeper corresponds to the order of the updates" (Programmer\'s Guide, Watches)',
      },
    }
  },
})
