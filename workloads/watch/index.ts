/**
 * Some threads write, and the others watch all keys at their own node. A watch stays open for a random time, across
 * many short calls, so that it can span a fault. The next watch starts at a past, current or future revision. At the
 * end, every thread opens a new watch from the first revision, writes once, and follows the watch until it has reported
 * all of these writes.
 *
 * A system that promises `eventual` or stronger must report every change. With linearizable reads, a read must also
 * reflect every change that a watch has already reported.
 */

import { createWatchChecker, type WatchPromise } from '../../checkers/data-types/watch/index.ts'
import { createStatsChecker } from '../../checkers/run/stats.ts'
import { defineWorkload } from '../../harness/index.ts'
import { milliseconds, reserve, stream } from '../../harness/run/generators/index.ts'
import { promiseLevelsByWorkload } from '../shared/promise-table.ts'
import { CatchUpGenerator } from './catch-up.ts'
import { WatcherGenerator } from './watcher.ts'
import { WriterGenerator } from './writer.ts'

export default defineWorkload({
  summary: 'watches: is every change reported once, in order, and from the requested revision on?',
  client: 'watch',
  safe: ['read', 'watch'],
  promises: promiseLevelsByWorkload.watch,
  options: {
    keys: {
      type: 'integer',
      summary: 'number of keys; with more keys, each is written less often',
      min: 1,
      max: 10_000,
      default: 5,
    },
    deletes: {
      type: 'integer',
      summary: 'one change of so many is a delete; 0: none',
      min: 0,
      max: 1_000_000,
      default: 4,
    },
    'load-ms': {
      type: 'integer',
      summary: 'time for writes to other keys after each transaction; a node that misses many of them needs a snapshot',
      unit: 'ms',
      min: 0,
      max: 600_000,
      default: 200,
      light: 0,
    },
    compact: {
      type: 'integer',
      summary: 'transactions between two compactions of the history; 0: none',
      min: 0,
      max: 1_000_000,
      default: 0,
      drawn: [0, 20],
    },
    progress: {
      type: 'flag',
      summary: 'whether new watches ask for a progress notice',
      default: false,
      drawn: [false, true],
    },
    'from-now': {
      type: 'flag',
      summary: 'whether some watches name no revision, and so start at the current one',
      default: true,
    },
    'watch-ms': {
      type: 'integer',
      summary: 'duration of one call of a watch',
      unit: 'ms',
      min: 1,
      // Keep each call shorter than the operation timeout. Otherwise no call would complete, and the system would seem
      // to hang.
      max: 1000,
      default: 500,
    },
    settle: {
      type: 'duration',
      summary: 'time for watches to report the last changes',
      unit: 'ms',
      min: 0,
      max: 600_000,
      default: 10_000,
    },
  },
  plan({ random, threads, options, level }) {
    const forMs = options['watch-ms']
    const graceMs = options.settle
    const writers = Math.max(1, Math.floor(threads * WRITER_FRACTION))
    const writer = WriterGenerator.start(stream(random.fork('writer').seed), {
      keys: options.keys,
      deleteEvery: options.deletes,
      loadMs: options['load-ms'],
      compactEvery: options.compact,
    })
    const watchOptions = { forMs, progress: options.progress }
    const watchers = Array.from({ length: threads - writers }, (_, nth) => {
      const choices = stream(random.fork(`watcher ${nth}`).seed)
      return [1, WatcherGenerator.start(choices, { ...watchOptions, fromNow: options['from-now'] })] as const
    })
    return {
      generator: reserve([[writers, writer]], reserve(watchers.slice(1), watchers[0]?.[1] ?? writer)),
      // The phase lasts 1.6 grace periods, so that a full grace period remains even if the final writes start a fifth
      // of the way in.
      final: CatchUpGenerator.start({ ...watchOptions, withinNs: milliseconds(1.6 * graceMs) }),
      checkers: {
        watch: createWatchChecker({ promise: guaranteeByLevel[level], graceMs }),
        stats: createStatsChecker({ needs: ['write', 'watch'] }),
      },
    }
  },
})

/** The fraction of threads that write. */
const WRITER_FRACTION = 0.4

const guaranteeByLevel: Readonly<Record<keyof typeof promiseLevelsByWorkload.watch, WatchPromise>> = {
  linearizable: 'linearizable',
  eventual: 'complete',
  'best-effort': 'ordered',
}
