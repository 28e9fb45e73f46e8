/**
 * Redlock: a lock on a majority of independent Redis servers (redis.io, "Distributed Locks with Redis"), with default
 * settings: no replication, and persistence by snapshots only. Its authors claim mutual exclusion. Kleppmann ("How to
 * do distributed locking", 2016) objects that it fails when clocks jump or processes pause.
 */
import { defineSystem, type NodeSpec } from '../../harness/index.ts'
import { DATA_FOLDER, servers } from '../shared/nodes.ts'
import { queryAndClose, readClock, SERVER_PORT } from '../shared/redis.ts'
import { openLock, openServer } from './clients.ts'

const spec = (): NodeSpec => ({
  argv: [
    'redis-server',
    '--port',
    String(SERVER_PORT),
    '--bind',
    '0.0.0.0',
    '--protected-mode',
    'no',
    '--dir',
    DATA_FOLDER,
  ],
  dataFolder: DATA_FOLDER,
})

export default defineSystem({
  summary: 'Redlock over independent Redis 7.0 servers',
  image: { packages: ['redis-server'] },
  version: '7.0.15',
  sizes: { default: 5, allowed: [3, 5] },
  options: {},
  members: servers('r'),
  spec,
  ready: async ({ nodes }) => {
    await Promise.all(nodes.map((node) => queryAndClose(openServer(node), (redis) => redis.ping())))
  },
  wallTime: (node) => queryAndClose(openServer(node), readClock),
  clients: { lock: openLock },
  claims: () => ({
    lock: {
      model: 'linearizable',
      says:
        '"Safety property: Mutual exclusion. At any given moment, only one client can hold a lock" (redis.io, ' +
        'Distributed Locks with Redis)',
    },
  }),
})
