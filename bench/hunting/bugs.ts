/** All bugs of the benchmark, and which of them are held back. */
import { applicationBugs } from './applications.ts'
import type { Bug } from './bug.ts'
import { catalogBugs } from './catalog.ts'
import { packageBugs } from './packages.ts'
import { raftBugs } from './raft.ts'

export const bugs: readonly Bug[] = [...catalogBugs, ...raftBugs, ...applicationBugs, ...packageBugs]

/** The third that was drawn by lot. Never look at the hunts of these bugs in order to tune the search. */
export const heldBack: ReadonlySet<string> = new Set([
  'etcd-compaction-crash-loses-delete',
  'etcd-future-watch-gets-old-changes',
  'etcd-watch-misses-delete',
  'galera-stale-read',
  'ioredis-handshake',
  'ioredis-resend',
  'multer-abort',
  'postgres-listeners',
  'postgres-merge-lost-update',
  'raft-lone-bootstrap',
  'raft-repeated-proposal',
  'raft-torn-tail',
  'redb-growth',
  'redis-py-cancel',
  'resty-retry',
  'shop-cache-aside',
  'shop-no-payment-key',
  'stuck-lock',
])
