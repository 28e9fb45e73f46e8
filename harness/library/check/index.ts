/** `schism/check`: records calls and checks their history, in Node or in a browser. See `docs/guides/library.md`. */
export type { Anomaly } from '../../../checkers/core/checker.ts'
export type { Model, ModelCall, Step } from '../../judge/own-model.ts'
export type { ModelName } from '../../plugin/names.ts'
export type { CallOf } from './calls.ts'
export {
  assertLinearizable,
  assertValid,
  type CheckResult,
  ConsistencyError,
  check,
  defineModel,
} from './check.ts'
export type { CheckOptions, Level } from './prepare.ts'
export type { HistoryEvent, Recording } from './read-history.ts'
export {
  type AsyncMethods,
  type Caller,
  type ErrorOutcome,
  type RecordedCall,
  type RecordedEvent,
  type Recorder,
  type RecorderOptions,
  recorder,
} from './recorder.ts'
