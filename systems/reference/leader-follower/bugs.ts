/** Seeded bugs: mistakes that people make when they build single-leader replication. */
export const bugs = {
  LF1: 'failover promotes any follower, also one that is behind',
  LF2: 'after a failover, the old leader keeps the tail of its log that the new leader does not have',
  LF3: 'a session moves to another replica without its position in the log',
  LF4: 'followers apply the replication log in parallel, and so out of order',
  LF5: 'the sequence of ids is logged only every 32 ids, and a new leader continues from the logged one',
  LF6: 'the leader shows writes to readers before the synchronous follower has them',
} as const
export type Bug = keyof typeof bugs
