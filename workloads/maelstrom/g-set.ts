/**
 * An eventually consistent grow-only set. Half of the operations are reads, which measure when an element reaches all
 * nodes.
 */
import { z } from 'zod'
import { createStatsChecker } from '../../checkers/run/stats.ts'
import type { OpenClient, SetCall } from '../../harness/index.ts'
import { iterateRandomly, later, stream } from '../../harness/run/generators/index.ts'
import { promiseLevelsByWorkload } from '../shared/promise-table.ts'
import { planFinalReads, selectSetChecker } from '../shared/sets.ts'
import {
  createMaelstromClaim,
  defineProgramClient,
  defineProgramWorkload,
  finalReadDelayNs,
  nullableListSchema,
  readRound,
  settleOptions,
  unknownUnlessSettled,
} from './shared.ts'

const read: SetCall = { f: 'read', value: null }

/**
 * Defines the client of a set-like workload. Maelstrom's g-set and broadcast differ only in these names.
 * @param type the message type of an add
 * @param elementField the field of an add that holds the element
 * @param elementsField the field of `read_ok` that holds all elements
 */
export const defineSetClient = (type: string, elementField: string, elementsField: string): OpenClient => {
  const replySchema = z.object({ [elementsField]: nullableListSchema(z.number()) })
  return defineProgramClient(() => async ({ f, value }, ask) => {
    // Maelstrom treats the list as a set, so ignore duplicates.
    if (f === 'read') return [...new Set((await ask({ type: 'read' }, replySchema))[elementsField])]
    await ask({ type, [elementField]: value })
    return value
  })
}

export default defineProgramWorkload<SetCall, typeof settleOptions, keyof typeof promiseLevelsByWorkload.set>({
  summary: 'a grow-only set: is every acknowledged element on every node in the end?',
  claim: createMaelstromClaim('eventual', 'every acknowledged element reaches every node'),
  safe: ['read'],
  promises: promiseLevelsByWorkload.set,
  options: settleOptions,
  plan({ random, options, level, claimed }) {
    const { observe, final } = planFinalReads(level, options.settle, readRound)
    return {
      generator: iterateRandomly<number, SetCall>(stream(random.seed), 0, (rng, next) =>
        // Start with an add, so that even the shortest run has one.
        rng.int(0, 1) === 0 && next > 0 ? [read, next] : [{ f: 'add', value: next }, next + 1],
      ),
      observe,
      final: later(finalReadDelayNs(options), final),
      checkers: {
        set: unknownUnlessSettled(selectSetChecker(level, claimed)),
        stats: createStatsChecker({ needs: ['add', 'read'] }),
      },
    }
  },
  open: defineSetClient('add', 'element', 'value'),
})
