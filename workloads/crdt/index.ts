/**
 * Conflict-free replicated data types: clients update and read a few counters, sets, registers and maps at all
 * replicas. Every update has an ID, and a read returns both the value and the IDs of the updates that the replica has
 * applied. The `strong-eventual` checker recomputes the value from exactly those updates (see
 * `checkers/weak-consistency/strong-eventual/crdts.ts`). After healing and a settling period, every thread reads every
 * object to detect lost updates.
 */

import { createStatsChecker } from '../../checkers/run/stats.ts'
import { crdtDefinitions } from '../../checkers/weak-consistency/strong-eventual/crdts.ts'
import { createStrongEventualChecker } from '../../checkers/weak-consistency/strong-eventual/index.ts'
import { type Checker, type CrdtCall, defineWorkload } from '../../harness/index.ts'
import {
  iterateRandomly,
  later,
  milliseconds,
  stream,
  unorderedKey,
  untilAgreed,
} from '../../harness/run/generators/index.ts'
import { promiseLevelsByWorkload } from '../shared/promise-table.ts'
import { countMissing } from '../shared/sets.ts'
import { restrictToType } from './on-type.ts'
import { generateUpdate } from './updates.ts'

const names = crdtDefinitions.map(({ name }) => name)

/** One in this many calls is a read. */
const CALLS_PER_READ = 3

/**
 * Returns the IDs of the updates that a read reports. The final reads wait only for these IDs to agree: replicas with
 * the same updates but different values would never converge.
 */
const listUpdates = (value: CrdtCall['value']): readonly number[] =>
  value !== null && 'updates' in value ? value.updates : []

export default defineWorkload({
  summary: 'replicated data types: do replicas with the same updates have the same, correct state?',
  client: 'crdt',
  safe: ['read'],
  promises: promiseLevelsByWorkload.finalState,
  options: {
    type: {
      type: 'choice',
      summary: 'data type to test',
      choices: ['all', ...names],
      default: 'all',
    },
    objects: { type: 'integer', summary: 'objects of each type', min: 1, max: 100, default: 3 },
    settle: {
      type: 'duration',
      summary: 'pause before the final reads, and then the time for replicas to converge',
      unit: 'ms',
      min: 0,
      max: 600_000,
      default: 2000,
    },
  },
  plan({ random, options, timestampOrder }) {
    const chosen = crdtDefinitions.filter(({ name }) => options.type === 'all' || options.type === name)
    const keys = chosen.flatMap(({ name }) => Array.from({ length: options.objects }, (_, n) => `${name}/${n}`))
    const read = (key: string): CrdtCall => ({ f: 'read', key, value: null })
    const randomStream = stream(random.fork('crdt').seed)
    const generator = iterateRandomly<number, CrdtCall>(randomStream, 1, (rng, id) => {
      const key = keys[rng.int(0, keys.length - 1)]!
      if (rng.int(1, CALLS_PER_READ) === 1) return [read(key), id]
      return [{ ...generateUpdate(key.split('/')[0]!, id, rng), key }, id + 1]
    })
    const settleNs = milliseconds(options.settle)
    const checkers = chosen.map((crdt): [string, Checker<CrdtCall>] => [
      `strong-eventual ${crdt.name}`,
      restrictToType(crdt.name, createStrongEventualChecker({ crdt, timestampOrder })),
    ])
    const acknowledged = new Map<unknown, number[]>()
    return {
      generator,
      observe: ({ type, f, key, value }) => {
        if (type === 'ok' && f !== 'read') acknowledged.getOrInsert(key, []).push(value.id)
      },
      final: later(
        settleNs,
        untilAgreed({
          reads: keys.map(read),
          seen: (value) => unorderedKey(listUpdates(value)),
          countMissing: (value, key) => countMissing(acknowledged.get(key) ?? [], listUpdates(value)),
          withinNs: settleNs,
        }),
      ),
      checkers: { ...Object.fromEntries(checkers), stats: createStatsChecker({ needs: ['read'] }) },
    }
  },
})
