/** Pairs the checker of each weak consistency level with its brute-force test oracle. */
import type { CheckerPlugin } from '../core/checker.ts'
import type { History } from '../core/history/history.ts'
import { levels as spectrum } from '../weak-consistency/spectrum/levels.ts'
import * as oracle from './causal-oracle.ts'
import { guaranteed } from './session-oracle.ts'

export interface Level {
  readonly plugin: CheckerPlugin
  readonly holds: (history: History) => boolean
}

const definitions = {
  'causal-memory': oracle.causalMemory,
  'causal-convergence': oracle.causalConvergence,
  causal: oracle.causal,
  'consistent-prefix': oracle.consistentPrefix,
  pram: oracle.pram,
  'read-your-writes': guaranteed('read-your-writes'),
  'monotonic-reads': guaranteed('monotonic-reads'),
  'monotonic-writes': guaranteed('monotonic-writes'),
  'writes-follow-reads': guaranteed('writes-follow-reads'),
}

export type LevelName = keyof typeof definitions

export const levels = Object.fromEntries(
  Object.entries(definitions).map(([name, holds]): [string, Level] => [
    name,
    { plugin: spectrum.find((level) => level.name === name)!.plugin, holds },
  ]),
) as Record<LevelName, Level>
