/** Seeded bugs: mistakes that people make when they build or configure a quorum store. */
export const bugs = {
  DY1: 'R = 1 and W = 2 of N = 3: a read and a write need not overlap',
  DY2: 'a read answers without waiting for read repair',
  DY3: 'hinted handoff keeps writes for other nodes in memory only',
  DY4: 'the coordinator’s wall clock decides which write is the latest',
  DY5: 'of two concurrent versions, the one with the larger vector clock replaces the other',
  DY6: 'a replica forgets tombstones before all others know of the remove',
} as const
export type Bug = keyof typeof bugs
