/**
 * Redis Cluster: three shards, each with a primary and asynchronous replicas. When a shard's primary is unreachable,
 * the other primaries elect one of its replicas. Clients use the driver's cluster client to find the server that owns a
 * key.
 */

import { type Claim, defineSystem } from '../../../harness/index.ts'
import { servers } from '../../shared/nodes.ts'
import { openCommands } from '../redis-sentinel/commands.ts'
import redisSentinel from '../redis-sentinel/index.ts'
import { openListAppend, openLog, openRegister, openSet } from './clients.ts'
import { primaries, ready, wallTime } from './health.ts'
import { SHARDS, spec } from './nodes.ts'
import { clusterOptions } from './options.ts'

const source = 'redis.io, Scale with Redis Cluster'

const says =
  '"does not guarantee strong consistency … under certain conditions it is possible that Redis Cluster will lose writes ' +
  `that were acknowledged" (${source})`

const withWait =
  'with WAIT, "it is always possible, under more complex failure scenarios, that a replica that was not able to receive the ' +
  'write will be elected" (the same page)'

export default defineSystem({
  summary: 'Redis Cluster, three shards of a primary and replicas, asynchronous replication',
  image: redisSentinel.image,
  version: redisSentinel.version,
  versions: redisSentinel.versions!,
  upgrades: redisSentinel.upgrades!,
  sizes: { default: 2 * SHARDS, allowed: [SHARDS, 2 * SHARDS, 3 * SHARDS] },
  options: clusterOptions,
  members: servers('r'),
  spec,
  hasAllInDataFolder: true,
  // The cluster tolerates no disk loss: a server without its nodes.conf is a new node, which an operator has to add by
  // hand.
  spareDisks: 0,
  ready,
  primaries,
  wallTime,
  clients: {
    register: openRegister,
    set: openSet,
    'list-append': openListAppend,
    log: openLog,
    commands: openCommands,
  },
  claims({ wait }) {
    const claim: Claim = {
      model: 'best-effort',
      says: wait === 0 ? says : `${says}; ${withWait}`,
    }
    return {
      register: { ...claim, withoutLoss: 'linearizable-writes' },
      set: claim,
      'list-append': claim,
      log: { ...claim, hasConsumerGroups: true },
      commands: claim,
    }
  },
})
