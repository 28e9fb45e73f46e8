/**
 * What `.ci/run` plays with `schism ci`: every past finding again, the correct build of every reference system with
 * faults, and in containers a known answer and a system that keeps its promise.
 */
import type { CiOptions } from './harness/commands/ci/config.ts'

const reference = [
  'aurora',
  'broadcast',
  'chain',
  'crdt',
  'dynamo',
  'fault-tolerant-pair',
  'frangipani',
  'gfs',
  'lamport',
  'leader-follower',
  'leases',
  'mapreduce',
  'multi-leader',
  'multi-paxos',
  'outbox',
  'primary-backup',
  'raft',
  'saga',
  'spanner',
  'transactional-store',
  'zookeeper-like',
]

export default {
  findings: 'corpus/findings',
  runs: [
    { system: reference, faults: ['partition', 'kill,pause'], timeLimit: '5s', backend: 'sim' },
    {
      system: 'dynamo',
      options: { bug: 'DY1' },
      // A replica that hears of a write late answers reads without it.
      faults: 'slow',
      timeLimit: '8s',
      rate: 500,
      concurrency: 20,
      backend: 'docker',
      expect: 'violation',
    },
    {
      system: 'etcd',
      workload: 'register',
      faults: 'partition',
      nodes: 3,
      timeLimit: '15s',
      backend: 'docker',
    },
  ],
} satisfies CiOptions
