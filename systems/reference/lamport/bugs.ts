/** Seeded bugs: mistakes that people make with Lamport clocks. */
export const bugs = {
  LC1: 'a node executes its own request before all nodes have acknowledged it',
  LC2: 'a clock does not advance when a message with a later time arrives',
  LC3: 'requests with equal timestamps are not ordered by node: each node puts its own first',
  LC4: 'an acknowledgement counts at once, although earlier requests from its sender may still be in flight',
  LC5: 'the clock is not kept on disk, so it starts from zero after a restart',
} as const
export type Bug = keyof typeof bugs
