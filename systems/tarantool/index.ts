/**
 * Tarantool 2.6.0, the only version in Debian, with synchronous replication: the primary commits a transaction when a
 * majority has it, and rolls it back after a time limit. This version shows a transaction to others before it is
 * committed.
 */

import { type Claim, defineSystem } from '../../harness/index.ts'
import { servers } from '../shared/nodes.ts'
import { openListAppend, openRegister, openRwRegister, openSet } from './clients.ts'
import { tarantoolDriver } from './connection.ts'
import { primaries, ready, wallTime } from './health.ts'
import { spec } from './nodes.ts'
import { tarantoolOptions } from './options.ts'

export default defineSystem({
  summary: 'Tarantool, one primary and replicas, synchronous replication to a majority',
  drivers: [tarantoolDriver],
  image: { packages: ['tarantool'], arm64: 'none' },
  version: '2.6.0',
  sizes: { default: 3, allowed: [3, 5] },
  options: tarantoolOptions,
  members: servers('t'),
  spec,
  hasAllInDataFolder: true,
  ready,
  primaries,
  wallTime,
  clients: {
    register: openRegister,
    set: openSet,
    'list-append': openListAppend,
    'rw-register': openRwRegister,
  },
  claims({ reads }) {
    const isOwn = reads === 'own'
    const values: Claim = {
      model: isOwn ? 'linearizable-writes' : 'linearizable',
      says:
        'synchronous transactions "are not considered committed and are not responded to a client until they are replicated" ' +
        '(Tarantool, Synchronous replication)',
    }
    const transactions: Claim = {
      model: isOwn ? 'read-committed' : 'serializable',
      says: '"every transaction in Tarantool has the highest transaction isolation level – serializable" (Tarantool, Transaction model)',
    }
    return {
      register: values,
      set: values,
      'list-append': transactions,
      'rw-register': transactions,
    }
  },
})
