/** A grow-only set that converges. Half of the operations are reads, which measure when an element is on all nodes. */
import { z } from 'zod'
import { set } from '../../checkers/set.ts'
import { stats } from '../../checkers/stats.ts'
import {
  iterateRandomly,
  milliseconds,
  stream,
  timeLimit,
  unordered,
  untilAgreed,
} from '../../harness/generators/index.ts'
import type { OpenClient, SetCall } from '../../harness/index.ts'
import {
  afterFinalReads,
  defineProgramWorkload,
  LAST_ROUND_NS,
  listOf,
  openWith,
  promise,
  settleOption,
} from './shared.ts'

const read: SetCall = { f: 'read', value: null }

/** @param type of the request that adds @param one its field with the element @param all the field of `read_ok` with all elements */
export const openSet = (type: string, one: string, all: string): OpenClient => {
  const answer = z.object({ [all]: listOf(z.number()) })
  return openWith(() => async ({ f, value }, ask) => {
    // Maelstrom takes the list as a set.
    if (f === 'read') return [...new Set((await ask({ type: 'read' }, answer))[all])]
    await ask({ type, [one]: value })
    return value
  })
}

export default defineProgramWorkload<SetCall, typeof settleOption>({
  summary: 'a grow-only set: is every acknowledged element on every node in the end?',
  claim: promise('eventual', 'every acknowledged element reaches every node'),
  safe: ['read'],
  options: settleOption,
  plan({ random, options }) {
    const withinNs = milliseconds(options['settle-ms'])
    const acknowledged = new Set<unknown>()
    const isComplete = (elements: readonly number[]): boolean =>
      elements.filter((one) => acknowledged.has(one)).length === acknowledged.size
    return {
      generator: iterateRandomly<number, SetCall>(stream(random.seed), 0, (draws, next) =>
        draws.int(0, 1) === 0 ? [read, next] : [{ f: 'add', value: next }, next + 1],
      ),
      observe: ({ type, f, value }) => {
        if (type === 'ok' && f === 'add') acknowledged.add(value)
      },
      final: timeLimit(
        withinNs + LAST_ROUND_NS,
        untilAgreed({
          reads: [read],
          seen: (value) =>
            isComplete(value as number[]) ? unordered(value as number[]) : undefined,
          withinNs,
        }),
      ),
      checkers: { set: afterFinalReads(set), stats: stats({ needs: ['add', 'read'] }) },
    }
  },
  open: openSet('add', 'element', 'value'),
})
