/** Seeded bugs: mistakes that people make with leases and locks. */
export const bugs = {
  LE1: 'the storage does not check fencing tokens, so a leader that was paused beyond its lease still writes',
  LE2: 'the lock service uses its wall clock to decide whether a lease has expired',
  LE3: 'the lock service reassigns the leases of a server that seems to have failed before they expire',
  LE4: 'tokens are not kept on disk, so a restarted lock service issues the same ones again',
  LE5: 'leases are not kept on disk, so a restarted lock service grants locks that are still held',
  LE6: 'the lock service does not check who releases a lock, so a late release frees the next holder’s lock',
} as const
export type Bug = keyof typeof bugs
