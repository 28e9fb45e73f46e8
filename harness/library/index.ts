/**
 * `schism`, the main entry of the package: whole runs from code, and all that a user's system, workload or fault is
 * made of.
 */
export { type Limits, unlimited } from '../../checkers/core/checker.ts'
export { History, type HistoryEvent, type Operation } from '../../checkers/core/history/history.ts'
export { milliseconds } from '../base/clock.ts'
export { stream } from '../base/random.ts'
export * from '../index.ts'
export {
  done,
  iterate,
  iterateRandomly,
  once,
  repeat,
  sequence,
} from '../run/generators/basic.ts'
export { later, limit, stagger, timeLimit } from '../run/generators/limits.ts'
export { mix } from '../run/generators/mix.ts'
export { perKey } from '../run/generators/per-key.ts'
export { eachThread, phases, reserve } from '../run/generators/threads.ts'
export {
  type Agreement,
  readByAll,
  untilAgreed,
  untilOk,
} from '../run/generators/until-agreed.ts'
export { type DryRunOptions, dryRun } from './dry-run.ts'
export { loadCheckers } from './load-checkers.ts'
export { loadWorkload, type WorkloadName } from './load-workload.ts'
export * from './run/index.ts'
