/** Pairs the checker of each weak consistency level with its brute-force test oracle. */
import type { CheckerPlugin } from '../core/checker.ts'
import type { History } from '../core/history/history.ts'
import { levels as spectrum } from '../weak-consistency/spectrum/levels.ts'
import * as oracle from './causal-oracle.ts'
import { createSessionOracle } from './session-oracle.ts'

export interface CheckerWithOracle {
  readonly plugin: CheckerPlugin
  readonly holds: (history: History) => boolean
}

const definitions = {
  'causal-memory': oracle.isCausalMemory,
  'causal-convergence': oracle.isCausallyConvergent,
  causal: oracle.isCausallyConsistent,
  'consistent-prefix': oracle.isConsistentPrefix,
  pram: oracle.isPram,
  'read-your-writes': createSessionOracle('read-your-writes'),
  'monotonic-reads': createSessionOracle('monotonic-reads'),
  'monotonic-writes': createSessionOracle('monotonic-writes'),
  'writes-follow-reads': createSessionOracle('writes-follow-reads'),
}

export type LevelName = keyof typeof definitions

export const weakLevels = Object.fromEntries(
  Object.entries(definitions).map(([name, holds]): [string, CheckerWithOracle] => [
    name,
    { plugin: spectrum.find((level) => level.name === name)!.plugin, holds },
  ]),
) as Record<LevelName, CheckerWithOracle>
