/** `schism/checkers`: the built-in checkers for a user's workload, and the tools to write and test new ones. */
export {
  type Anomaly,
  type Checker,
  type Limits,
  unlimited,
  type Verdict,
} from '../../../checkers/core/checker.ts'
export {
  type Call,
  History,
  type HistoryEvent,
  type Operation,
} from '../../../checkers/core/history/history.ts'
export { loadCheckers } from './load.ts'
