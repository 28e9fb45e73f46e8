/** `schism/races`: finds races in asynchronous code. See `docs/guides/library.md`. */
export type { Scheduler } from './execute.ts'
export type { Program, ProgramCall } from './program.ts'
export {
  type Arbitrary,
  type ArgumentsOf,
  assertNoRaces,
  findRaces,
  type RaceOptions,
  type RaceResult,
} from './races.ts'
