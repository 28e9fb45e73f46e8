/**
 * FoundationDB's swizzle: isolates nodes one by one over several seconds, then reconnects them in a different order, so
 * that the network passes through many states instead of two. Its authors found more bugs this way than with any single
 * partition.
 */
import { defineTemplate } from '../../harness/index.ts'

export default defineTemplate({
  summary: 'isolates nodes one by one, then reconnects them in another order',
  source: 'FoundationDB, "swizzle-clogging" (apple.github.io/foundationdb/testing.html)',
  parameters: {
    nodes: { type: 'integer', summary: 'number of nodes to isolate', min: 1, max: 99, default: 3 },
    step: {
      type: 'number',
      summary: 'average time between two changes',
      unit: 's',
      min: 0.2,
      max: 60,
      default: 1.5,
    },
    quiet: {
      type: 'number',
      summary: 'time before each round',
      unit: 's',
      min: 0.5,
      max: 600,
      default: 5,
    },
    times: { type: 'integer', summary: 'number of rounds', min: 1, max: 100, default: 2 },
  },
  needs: { nodes: 2 },
  schedule: ({ nodes, step, quiet, times }, { topology, random }) => {
    const all = topology.members.map(({ name }) => name)
    let at = 0
    const episodes = Array.from({ length: times }, () => {
      at += quiet
      const chosen = random.shuffle(all).slice(0, nodes)
      return listStages(chosen, random.shuffle(chosen)).map((targets) => {
        const length = step * (0.5 + random.float())
        const episode = { at, for: length, fault: 'partition', plan: { shape: 'apart', targets } }
        at += length
        return episode
      })
    })
    return { episodes: episodes.flat() }
  },
})

/**
 * Lists the isolated nodes at each stage of a swizzle. The set grows by one node per stage, and then shrinks by one per
 * stage.
 */
const listStages = (leaving: readonly string[], returning: readonly string[]): readonly (readonly string[])[] => [
  ...leaving.map((_, index) => leaving.slice(0, index + 1)),
  ...returning.slice(1).map((_, index) => returning.slice(index + 1)),
]
