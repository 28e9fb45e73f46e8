/**
 * Conflict-free replicated data types: counters, sets, registers and a map, a few objects of each, changed and read at all
 * replicas. Every update has an id, and a read tells which updates its replica had and what they came to; so each read is
 * judged by what its type makes of exactly these updates (`strong-eventual`, with
 * `checkers/weak-consistency/strong-eventual/crdts.ts`).
 * When faults are healed and replicas have had time, every thread reads everything: is any update missing?
 */

import { appendTo } from '../../checkers/core/maps.ts'
import { stats } from '../../checkers/run/stats.ts'
import { crdts } from '../../checkers/weak-consistency/strong-eventual/crdts.ts'
import { strongEventualWith } from '../../checkers/weak-consistency/strong-eventual/index.ts'
import {
  iterateRandomly,
  later,
  milliseconds,
  stream,
  unordered,
  untilAgreed,
} from '../../harness/generators/index.ts'
import { type Checker, type CrdtCall, defineWorkload } from '../../harness/index.ts'
import { promiseTable } from '../shared/promise-table.ts'
import { countMissing } from '../shared/sets.ts'
import { onType } from './on-type.ts'
import { drawUpdate } from './updates.ts'

const names = crdts.map(({ name }) => name)

/** One call of so many is a read. */
const READS = 3

/** Replicas that have the same updates are judged by what they make of them, however long they are asked. */
const listUpdates = (value: CrdtCall['value']): readonly number[] =>
  value !== null && 'updates' in value ? value.updates : []

export default defineWorkload({
  summary: 'replicated data types: do replicas with the same updates have the same, correct state?',
  client: 'crdt',
  safe: ['read'],
  promises: promiseTable.finalState,
  options: {
    type: {
      type: 'choice',
      summary: 'data type to test',
      choices: ['all', ...names],
      default: 'all',
    },
    objects: { type: 'integer', summary: 'objects of each type', min: 1, max: 100, default: 3 },
    'settle-ms': {
      type: 'integer',
      summary: 'pause before the final reads, and then the time for replicas to converge',
      unit: 'ms',
      min: 0,
      max: 600_000,
      default: 2000,
    },
  },
  plan({ random, options }) {
    const chosen = crdts.filter(({ name }) => options.type === 'all' || options.type === name)
    const keys = chosen.flatMap(({ name }) =>
      Array.from({ length: options.objects }, (_, n) => `${name}/${n}`),
    )
    const read = (key: string): CrdtCall => ({ f: 'read', key, value: null })
    const chance = stream(random.fork('crdt').seed)
    const generator = iterateRandomly<number, CrdtCall>(chance, 1, (draws, id) => {
      const key = keys[draws.int(0, keys.length - 1)]!
      if (draws.int(1, READS) === 1) return [read(key), id]
      return [{ ...drawUpdate(key.split('/')[0]!, id, draws), key }, id + 1]
    })
    const settleNs = milliseconds(options['settle-ms'])
    const checkers = chosen.map((crdt): [string, Checker<CrdtCall>] => [
      `strong-eventual ${crdt.name}`,
      onType(crdt.name, strongEventualWith({ crdt })),
    ])
    const acknowledged = new Map<unknown, number[]>()
    return {
      generator,
      observe: ({ type, f, key, value }) => {
        if (type === 'ok' && f !== 'read') appendTo(acknowledged, key, value.id)
      },
      final: later(
        settleNs,
        untilAgreed({
          reads: keys.map(read),
          seen: (value) => unordered(listUpdates(value)),
          countMissing: (value, key) =>
            countMissing(acknowledged.get(key) ?? [], listUpdates(value)),
          withinNs: settleNs,
        }),
      ),
      checkers: { ...Object.fromEntries(checkers), stats: stats({ needs: ['read'] }) },
    }
  },
})
