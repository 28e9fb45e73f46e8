/**
 * Independent registers without compare-and-set: read and write alone, judged for linearizability key by key. For
 * stores that have no consensus: a register needs none (Attiya, Bar-Noy and Dolev 1995), a compare-and-set does
 * (Herlihy, "Wait-Free Synchronization", 1991). Every written value is unique, so that a read names its write.
 */

import { linearizable } from '../checkers/linearizable.ts'
import register from '../checkers/models/register.ts'
import { stats } from '../checkers/stats.ts'
import { iterateRandomly, limit, perKey, readKeys, stream } from '../harness/generators/index.ts'
import { defineWorkload, type ReadWriteCall } from '../harness/index.ts'

export default defineWorkload({
  summary: 'independent registers with read and write',
  client: 'read-write',
  safe: ['read'],
  options: {
    'threads-per-key': {
      type: 'integer',
      summary: 'client threads that share a key',
      min: 1,
      max: 10_000,
      default: 5,
      drawn: [2, 5, 12],
    },
    'ops-per-key': {
      type: 'integer',
      summary: 'operations on a key before its threads use a new one',
      min: 1,
      max: 1_000_000_000,
      default: 150,
    },
  },
  plan({ random, options }) {
    const operations = (key: number) =>
      iterateRandomly<number, ReadWriteCall>(
        stream(random.fork(`key ${key}`).seed),
        1,
        (draws, fresh) =>
          draws.int(0, 2) === 0
            ? [{ f: 'write', value: fresh }, fresh + 1]
            : [{ f: 'read', value: null }, fresh],
      )
    return {
      generator: perKey<ReadWriteCall>(options['threads-per-key'], (key) =>
        limit(options['ops-per-key'], operations(key)),
      ),
      final: (keys) =>
        readKeys(keys.map((key): ReadWriteCall => ({ f: 'read', key, value: null }))),
      checkers: {
        linearizable: linearizable(register),
        stats: stats({ needs: ['read', 'write'] }),
      },
    }
  },
})
