/** Seeded bugs: mistakes that people make when they build the Google File System. */
export const bugs = {
  GF1: 'nobody checks the chunk version of a replica that comes back, so it serves stale data',
  GF2: 'the master grants a new lease before the old one has expired, and the old primary ignores its expiry',
  GF3: 'clients cache the locations of a chunk for ever',
  GF4: 'the strict variant promises exactly-once appends, but does not detect a retried one',
  GF5: 'the primary reports success although a secondary has failed',
} as const
export type Bug = keyof typeof bugs
