/**
 * Clients modify files concurrently. Some files get record appends, and the others get writes to overlapping regions.
 * Appends may leave duplicates unless the system promises `exactly-once`, and reads may lag unless it promises
 * `linearizable`.
 */
import { createFileContentsChecker } from '../checkers/data-types/file-contents.ts'
import { createStatsChecker } from '../checkers/run/stats.ts'
import { defineWorkload, type FileCall } from '../harness/index.ts'
import { later, milliseconds, readKeys } from '../harness/run/generators/index.ts'
import { generateCallsPerKey, listReadCalls, threadsPerKeyOption } from './shared/keys.ts'
import { promiseLevelsByWorkload } from './shared/promise-table.ts'

/** The largest record size and the largest write offset. A file is an array of cells, and both are counted in cells. */
const MAX_RECORD_SIZE = 4
const MAX_WRITE_OFFSET = 48

export default defineWorkload({
  summary: 'files with record appends and writes: are their regions defined and consistent?',
  client: 'file',
  safe: ['read'],
  promises: promiseLevelsByWorkload.files,
  options: {
    'threads-per-key': threadsPerKeyOption,
    'ops-per-key': {
      type: 'integer',
      summary: 'operations on a file before its threads use a new one',
      min: 1,
      max: 1_000_000_000,
      default: 80,
    },
    'stale-ms': {
      type: 'integer',
      summary: 'below linearizable: how long reads may miss an acknowledged mutation',
      unit: 'ms',
      min: 0,
      max: 600_000,
      default: 500,
    },
  },
  plan({ random, options, level }) {
    const appends = level === 'at-least-once' ? level : 'exactly-once'
    const staleMs = level === 'linearizable' ? 0 : options['stale-ms']
    const sharing = {
      threads: options['threads-per-key'],
      calls: options['ops-per-key'],
    }
    return {
      generator: generateCallsPerKey<FileCall>(random, sharing, (rng, record, key) => {
        if (rng.int(0, 1) === 0) return { f: 'read', value: null }
        const size = rng.int(1, MAX_RECORD_SIZE)
        return key % 3 === 1
          ? { f: 'write', value: { record, size, offset: rng.int(0, MAX_WRITE_OFFSET) } }
          : { f: 'append', value: { record, size } }
      }),
      final: (keys) => later(milliseconds(staleMs + 1), readKeys<FileCall>(listReadCalls(keys))),
      checkers: {
        'file-contents': createFileContentsChecker({ appends, staleMs }),
        stats: createStatsChecker({ needs: ['append', 'read'] }),
      },
    }
  },
})
