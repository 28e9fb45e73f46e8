/** `schism/generators`: the generators that a user's workload is made of. */
export { milliseconds } from '../../base/clock.ts'
export { stream } from '../../base/random.ts'
export type { Generator } from '../../plugin/generator.ts'
export type { Stream } from '../../plugin/random.ts'
export {
  done,
  iterate,
  iterateRandomly,
  once,
  repeat,
  sequence,
} from '../../run/generators/basic.ts'
export { later, limit, stagger, timeLimit } from '../../run/generators/limits.ts'
export { mix } from '../../run/generators/mix.ts'
export { perKey } from '../../run/generators/per-key.ts'
export { eachThread, phases, reserve } from '../../run/generators/threads.ts'
export {
  type Agreement,
  readByAll,
  untilAgreed,
  untilOk,
} from '../../run/generators/until-agreed.ts'
export { type DryRunOptions, dryRun } from './dry-run.ts'
