/**
 * The consistency levels of registers, from strong to weak, and the implications between them. Sources: Herlihy and
 * Wing 1990 (linearizability), Lamport 1979 (sequential), Bouajjani et al. 2017 (causal), Lipton and Sandberg 1988
 * (PRAM), Terry et al. 1994 and 2013 (session guarantees, consistent prefix). Each level's file has its exact
 * definition.
 */
import type { CheckerPlugin } from '../../core/checker.ts'
import linearizable from '../../strong-consistency/linearizable/index.ts'
import sequential from '../../strong-consistency/sequential/index.ts'
import causal from '../causal.ts'
import causalConvergence from '../causal-convergence.ts'
import causalMemory from '../causal-memory.ts'
import consistentPrefix from '../consistent-prefix.ts'
import monotonicReads from '../monotonic-reads.ts'
import monotonicWrites from '../monotonic-writes.ts'
import pram from '../pram.ts'
import readYourWrites from '../read-your-writes.ts'
import writesFollowReads from '../writes-follow-reads.ts'

/** A checker plugin that accepts a model. */
type LevelPlugin = CheckerPlugin & Required<Pick<CheckerPlugin, 'against'>>

export interface ConsistencyLevel {
  readonly name: string
  readonly plugin: LevelPlugin
  /** The next weaker levels. A history that satisfies this level satisfies them too. */
  readonly implies: readonly string[]
}

/** All levels, from strong to weak. The first, linearizability, implies all others. */
export const levels: readonly ConsistencyLevel[] = [
  { name: 'linearizable', plugin: linearizable, implies: ['sequential'] },
  {
    name: 'sequential',
    plugin: sequential,
    implies: ['causal-memory', 'causal-convergence', 'consistent-prefix'],
  },
  {
    name: 'causal-memory',
    plugin: causalMemory,
    implies: ['causal', 'pram', 'writes-follow-reads'],
  },
  {
    name: 'causal-convergence',
    plugin: causalConvergence,
    implies: ['causal', 'writes-follow-reads', 'monotonic-writes'],
  },
  // Causal consistency does not imply monotonic reads, because a session may alternate between two concurrent writes.
  { name: 'causal', plugin: causal, implies: ['read-your-writes'] },
  {
    name: 'pram',
    plugin: pram,
    implies: ['monotonic-writes', 'read-your-writes'],
  },
  { name: 'consistent-prefix', plugin: consistentPrefix, implies: [] },
  { name: 'writes-follow-reads', plugin: writesFollowReads, implies: ['monotonic-reads'] },
  { name: 'monotonic-writes', plugin: monotonicWrites, implies: ['monotonic-reads'] },
  { name: 'monotonic-reads', plugin: monotonicReads, implies: [] },
  { name: 'read-your-writes', plugin: readYourWrites, implies: [] },
]

/** All levels that the given level implies, directly or transitively. */
export const listWeakerLevels = (level: ConsistencyLevel): readonly ConsistencyLevel[] => {
  const found = new Set(levelsNamed(level.implies))
  for (const weaker of found) for (const next of levelsNamed(weaker.implies)) found.add(next)
  return [...found]
}

/** All levels that imply the given level, directly or transitively. */
export const listStrongerLevels = (level: ConsistencyLevel): readonly ConsistencyLevel[] =>
  levels.filter((stronger) => listWeakerLevels(stronger).includes(level))

const levelsNamed = (names: readonly string[]): readonly ConsistencyLevel[] =>
  levels.filter(({ name }) => names.includes(name))
