/** The options of etcd. */
import type { Options, OptionValues } from '../../harness/index.ts'

export const etcdOptions = {
  reads: {
    type: 'choice',
    summary: "linearizable: reads go through Raft; serializable: read from the client's own member, which may be stale",
    choices: ['linearizable', 'serializable'],
    default: 'linearizable',
  },
  'snapshot-count': {
    type: 'integer',
    summary: 'log entries between snapshots; use a small number with the template blackhole-until-snapshot',
    min: 1,
    max: 1_000_000_000,
    default: 100_000,
    drawn: [100],
  },
  'compaction-batch': {
    type: 'integer',
    summary:
      'revisions that a compaction discards at once; with a small number, it takes long enough for a crash to interrupt it',
    min: 1,
    max: 1_000_000,
    default: 1000,
    drawn: [1000, 50],
    drawnSince: '3.4',
  },
  'commit-ms': {
    type: 'integer',
    summary:
      'longest time between two commits of the database; a crash loses what was not committed, and etcd repeats it ' +
      'from its log',
    unit: 'ms',
    min: 1,
    max: 3_600_000,
    default: 100,
    drawn: [100, 100, 10, 2000],
    drawnSince: '3.4',
  },
  set: {
    type: 'choice',
    summary:
      'storage of a set: one key for each element, or one key for all, protected by a lock (with fencing: fenced)',
    choices: ['keys', 'locked', 'fenced'],
    default: 'keys',
  },
  'think-ms': {
    type: 'integer',
    summary: 'with a lock: time between reading and writing the set',
    unit: 'ms',
    min: 0,
    max: 60_000,
    default: 300,
  },
} as const satisfies Options

export type EtcdOptions = OptionValues<typeof etcdOptions>
