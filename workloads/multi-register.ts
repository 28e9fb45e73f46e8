/**
 * Tests the atomicity of transactions on groups of registers. Half of the transactions read the whole group, as a
 * report or a backup does. The others write one new value to two registers, and some of them also read a third. Each
 * group is checked separately for strict serializability.
 */

import multiRegister from '../checkers/models/multi-register.ts'
import { createStatsChecker } from '../checkers/run/stats.ts'
import { linearizable } from '../checkers/strong-consistency/linearizable/index.ts'
import { defineWorkload, type MultiRegisterCall, type RegisterAccess } from '../harness/index.ts'
import { iterateRandomly, limit, perKey, readKeys, stream } from '../harness/run/generators/index.ts'
import { threadsPerKeyOption } from './shared/keys.ts'
import { promiseLevelsByWorkload } from './shared/promise-table.ts'

export default defineWorkload({
  summary: 'transactions on several registers: is every transaction atomic?',
  client: 'multi-register',
  safe: [],
  promises: promiseLevelsByWorkload.linearizable,
  options: {
    registers: { type: 'integer', summary: 'registers in a group', min: 2, max: 100, default: 4 },
    'threads-per-key': { ...threadsPerKeyOption, summary: 'client threads that share a group' },
    'ops-per-key': {
      type: 'integer',
      summary: 'transactions on a group before its threads use a new one',
      min: 1,
      max: 1_000_000_000,
      default: 100,
    },
  },
  plan({ random, options }) {
    const names = Array.from({ length: options.registers }, (_, n) => `r${n + 1}`)
    const transactions = (key: number) =>
      iterateRandomly<number, MultiRegisterCall>(stream(random.fork(`key ${key}`).seed), 1, (rng, nextValue) => {
        const kind = rng.int(0, 3)
        if (kind < 2) return [{ f: 'txn', value: names.map(read) }, nextValue]
        const from = rng.int(0, names.length - 1)
        const [first, second, third] = [0, 1, 2].map((n) => names[(from + n) % names.length]!)
        const writes = [first!, second!].map((name): RegisterAccess => ['w', name, nextValue])
        const value = kind === 2 ? writes : [read(third!), ...writes]
        return [{ f: 'txn', value }, nextValue + 1]
      })
    return {
      generator: perKey<MultiRegisterCall>(options['threads-per-key'], (key) =>
        limit(options['ops-per-key'], transactions(key)),
      ),
      final: (keys) => readKeys(keys.map((key): MultiRegisterCall => ({ f: 'txn', key, value: names.map(read) }))),
      checkers: {
        linearizable: linearizable(multiRegister),
        stats: createStatsChecker({ needs: ['txn'] }),
      },
    }
  },
})

const read = (name: string): RegisterAccess => ['r', name, null]
