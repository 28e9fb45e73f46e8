/**
 * Clients create files and rename them between two directories. Each operation changes several blocks, and must be
 * atomic.
 */
import directory from '../checkers/models/directory.ts'
import { createStatsChecker } from '../checkers/run/stats.ts'
import { linearizable } from '../checkers/strong-consistency/linearizable/index.ts'
import { type DirectoryCall, defineWorkload } from '../harness/index.ts'
import { readKeys } from '../harness/run/generators/index.ts'
import { generateCallsPerKey, threadsPerKeyOption } from './shared/keys.ts'
import { promiseLevelsByWorkload } from './shared/promise-table.ts'

const PATHS = ['a/x', 'a/y', 'b/x', 'b/y']

export default defineWorkload({
  summary: 'the names in a file system: are create and rename atomic?',
  client: 'directory',
  safe: ['list'],
  promises: promiseLevelsByWorkload.linearizable,
  options: {
    'threads-per-key': threadsPerKeyOption,
    'ops-per-key': {
      type: 'integer',
      summary: 'operations on two directories before their threads use new ones',
      min: 1,
      max: 1_000_000_000,
      default: 40,
    },
  },
  plan: ({ random, options }) => ({
    generator: generateCallsPerKey<DirectoryCall>(
      random,
      { threads: options['threads-per-key'], calls: options['ops-per-key'] },
      (rng, file) => {
        const [kind, from, further] = [rng.int(0, 4), rng.int(0, 3), rng.int(1, 3)]
        if (kind === 0 || file === 1) return { f: 'create', value: [PATHS[from]!, file] }
        if (kind > 2) return { f: 'list', value: null }
        return { f: 'rename', value: [PATHS[from]!, PATHS[(from + further) % PATHS.length]!] }
      },
    ),
    final: (keys) => readKeys(keys.map((key): DirectoryCall => ({ f: 'list', key, value: null }))),
    checkers: {
      linearizable: linearizable(directory),
      stats: createStatsChecker({ needs: ['create', 'rename', 'list'] }),
    },
  }),
})
