/**
 * Redis with Sentinel as Debian packages it: one primary, replicas that follow it asynchronously, and
 * three Sentinels that promote a replica when they agree that the primary is down. Settings are the defaults, apart
 * from those in `nodes.ts`. Clients find the primary through Sentinel, as applications do.
 */

import { type Claim, defineSystem } from '../../../harness/index.ts'
import { openRegister, openSet } from './clients.ts'
import { openCommands } from './commands.ts'
import { primaries, ready, wallTime } from './health.ts'
import { openListAppend } from './list-append.ts'
import { openLog } from './log.ts'
import { members, spec } from './nodes.ts'
import { sentinelOptions } from './options.ts'
import { openWatch } from './watch.ts'

const says =
  'Sentinel + Redis "does not guarantee that acknowledged writes are retained during failures, since ' +
  'Redis uses asynchronous replication" (redis.io, High availability with Redis Sentinel)'

const withWait =
  'WAIT "does not make Redis a strongly consistent store" but makes losing a write less likely ' + '(redis.io, WAIT)'

const packages = ['redis-server', 'redis-sentinel']

export default defineSystem({
  summary: 'Redis, one primary with replicas and three Sentinels, asynchronous replication',
  image: { packages },
  version: '7.0.15',
  versions: {
    '6.0.16': { packages, release: 'bullseye', withoutSecurity: true },
    '7.2.11': { conda: ['redis-server=7.2.11'] },
    '8.0.2': { packages, release: 'trixie' },
    '8.8.0': { conda: ['redis-server=8.8.0'] },
  },
  upgrades: { steps: ['6.0.16', '7.0.15', '8.0.2', '8.8.0'] },
  sizes: { default: 3, allowed: [3, 5] },
  options: sentinelOptions,
  members,
  spec,
  hasAllInDataFolder: true,
  ready,
  primaries,
  wallTime,
  clients: {
    register: openRegister,
    set: openSet,
    'list-append': openListAppend,
    watch: openWatch,
    commands: openCommands,
    log: openLog,
  },
  claims({ wait }) {
    const words = wait === 0 ? says : `${says}; ${withWait}`
    const claim: Claim = { model: 'best-effort', says: words }
    const watch: Claim = {
      model: 'best-effort',
      says:
        'notifications are "fire and forget": if a client disconnects, "all the events delivered during the time the client ' +
        'was disconnected are lost" (redis.io, Redis keyspace notifications)',
    }
    return {
      register: { ...claim, withoutLoss: 'linearizable-writes' },
      set: claim,
      'list-append': claim,
      watch,
      commands: claim,
      log: { ...claim, hasConsumerGroups: true },
    }
  },
})
