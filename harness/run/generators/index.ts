/** The generators used by built-in workloads. `library/generators/` exports the public ones. */

export { milliseconds } from '../../base/clock.ts'
export { NotSent } from '../../base/errors.ts'
export { stream } from '../../base/random.ts'
export type { Stream } from '../../plugin/random.ts'
export { Draws, done, iterate, iterateRandomly, once, repeat, sequence } from './basic.ts'
export { later, limit, stagger, timeLimit } from './limits.ts'
export { mix } from './mix.ts'
export { perKey } from './per-key.ts'
export { type ScriptedCall, script } from './script.ts'
export { eachThread, phases, reserve, synchronize } from './threads.ts'
export {
  type TransactionCall,
  transactionOptions,
  transactionSettings,
  transactions,
} from './transactions.ts'
export {
  readByAll,
  readKeys,
  unorderedKey,
  untilAgreed,
  untilOk,
} from './until-agreed.ts'
export { untilSettled } from './until-settled.ts'
