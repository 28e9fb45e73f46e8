/**
 * Reads and writes on independent registers, checked at the promised level. There is no compare-and-set, so this suits
 * stores without consensus: a register does not need consensus (Attiya, Bar-Noy and Dolev 1995), but compare-and-set
 * does (Herlihy, "Wait-Free Synchronization", 1991). Written values are unique, so each read identifies the write that
 * it saw.
 */

import type { Model } from '../checkers/core/model.ts'
import register from '../checkers/models/register.ts'
import { createStatsChecker } from '../checkers/run/stats.ts'
import { defineWorkload, type ReadWriteCall } from '../harness/index.ts'
import { iterateRandomly, limit, perKey, stream } from '../harness/run/generators/index.ts'
import { settleTimeOption, threadsPerKeyOption } from './shared/keys.ts'
import { promiseLevelsByWorkload } from './shared/promise-table.ts'
import { planFinalReads, selectRegisterCheckers } from './shared/registers.ts'

export default defineWorkload({
  summary: 'independent registers with read and write',
  client: 'read-write',
  safe: ['read'],
  promises: promiseLevelsByWorkload.registers,
  options: {
    'threads-per-key': threadsPerKeyOption,
    'ops-per-key': {
      type: 'integer',
      summary: 'operations on a key before its threads use a new one',
      min: 1,
      max: 1_000_000_000,
      default: 150,
    },
    settle: settleTimeOption,
  },
  plan({ random, options, level, claimed }) {
    const operations = (key: number) =>
      iterateRandomly<number, ReadWriteCall>(stream(random.fork(`key ${key}`).seed), 1, (rng, nextValue) =>
        rng.int(0, 2) === 0
          ? [{ f: 'write', value: nextValue }, nextValue + 1]
          : [{ f: 'read', value: null }, nextValue],
      )
    return {
      generator: perKey<ReadWriteCall>(options['threads-per-key'], (key) =>
        limit(options['ops-per-key'], operations(key)),
      ),
      ...planFinalReads<ReadWriteCall>(level, options.settle),
      checkers: {
        ...selectRegisterCheckers({ level, claimed }, register as Model),
        stats: createStatsChecker({ needs: ['read', 'write'] }),
      },
    }
  },
})
