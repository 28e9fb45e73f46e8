/** Seeded bugs: mistakes that people make when they build fault-tolerant virtual machines. */
export const bugs = {
  FT1: 'the primary answers before its backup has acknowledged the input, which violates the output rule',
  FT2: 'a host that no longer hears from the other goes live without the test-and-set',
  FT3: 'the log does not contain random choices, so the backup makes other choices when it replays',
  FT4: 'the backup goes live before it has replayed the rest of its log',
  FT5: 'the shared storage keeps the winner of the test-and-set in memory only',
} as const
export type Bug = keyof typeof bugs
