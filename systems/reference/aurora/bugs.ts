/** Seeded bugs: mistakes that people make when they build a database on a quorum of storage nodes. */
export const bugs = {
  AU1: 'the write quorum is three of six, like the read quorum, so the two need not overlap',
  AU2: 'recovery keeps part of a mini-transaction, and does not truncate later records',
  AU3: 'a storage node acknowledges the highest record that it has, even if earlier ones are missing',
  AU4: 'a read replica reads the latest pages from storage instead of the pages as of its read point',
  AU5: 'storage nodes do not check the epoch of a writer',
} as const
export type Bug = keyof typeof bugs
