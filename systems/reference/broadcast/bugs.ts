/** Seeded bugs: mistakes that people make when they build broadcast protocols. */
export const bugs = {
  GO1: 'lost messages are not sent again',
  GO2: 'a message counts as known before it is on disk, so a crash between the two loses it',
  GO3: 'causal order respects only the order of each sender’s own messages',
  GO4: 'a message is delivered if its number is higher than the last one, even if messages between them are missing',
  GO5: 'a message that arrives twice is delivered twice',
  GO6: 'a message that waits too long for its place in the total order is delivered out of order',
  VC1: 'a node merges the whole vector clock of a delivered message into its own, including its own entry',
} as const
export type Bug = keyof typeof bugs
