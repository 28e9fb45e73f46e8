/**
 * For tests: the mutants of the rules about processes and messages. Each is a mode of
 * `harness/testing/lin-kv-node.mjs`.
 */
import type { runRules } from '../../../checkers/rules/run.ts'

export const programMutants: readonly (readonly [rule: keyof typeof runRules, mode: string, options?: string])[] = [
  ['crash', 'crash'],
  ['protocol-error', 'print-garbage'],
  ['assertion', 'assertion'],
  ['log', 'race'],
  ['log', 'log-corruption', '--fail-on-log corrupt'],
  ['too-slow', 'slow', '--expect-latency p50=20ms'],
  ['too-many-messages', 'chatty', '--expect-messages-per-op 0.5'],
  ['unavailable', 'flaky', '--expect-availability 0.9'],
]
