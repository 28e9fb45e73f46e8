/** Seeded bugs: mistakes in replicated data types and in their synchronization. */
export const bugs = {
  CD1: 'joining two counters adds them up, so a state that arrives twice counts twice',
  CD2: 'a counter is a single number, and the last write wins',
  CD3: 'a restarted node keeps its name, but numbers its dots from the start again',
  CD4: 'a remove also deletes equal elements that the client’s replica had not observed',
  CD5: 'a replica forgets removed elements before all others know of the remove',
  CD6: 'timestamps are whole seconds, and with equal timestamps each replica keeps its own value',
  CD7: 'a read of a multi-value register returns only one of its values',
  CD8: 'a replica that needs discarded changes gets only the remaining ones instead of the whole state',
} as const
export type Bug = keyof typeof bugs
