/** Seeded bugs: mistakes that people make when they build Frangipani. */
export const bugs = {
  FR1: 'recovery replays a log without looking at the version numbers of the blocks, and so undoes newer updates',
  FR2: 'a server releases a lock before it has written its dirty block',
  FR3: 'a server whose lease has expired still writes its dirty blocks, and Petal accepts them',
  FR4: 'the locks of a dead server are freed before its log has been replayed',
  FR5: 'there is no log: an operation writes its blocks one after the other',
} as const
export type Bug = keyof typeof bugs
