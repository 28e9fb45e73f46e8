/** Seeded bugs: mistakes that people make when they build chain replication. */
export const bugs = {
  CR1: 'the head answers a write before the tail has it',
  CR2: 'a node answers a read with a dirty version, which the tail may not have yet',
  CR3: 'a node answers a read with the last version that it knows to be clean, without asking the tail',
  CR4: 'updates that a failed node had not passed on are not resent to its successor',
  CR5: 'a node treats resent updates as new ones',
  CR6: 'a node answers reads without checking that it is still in the chain',
} as const
export type Bug = keyof typeof bugs
