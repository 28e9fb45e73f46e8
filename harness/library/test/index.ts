/** `schism/test`: a test of your own application in one file. See docs/guides/applications.md. */
export type { ActionCall } from '../../../checkers/data-types/invariants/calls.ts'
export type { CheckContext } from '../../../checkers/data-types/invariants/conditions.ts'
export type { Check } from './checks.ts'
export { defineTest } from './define.ts'
export {
  agree,
  always,
  conserved,
  eventually,
  exactlyOnce,
  idempotent,
  type KeyOf,
  linearizable,
} from './invariants.ts'
export type {
  Action,
  App,
  Duration,
  InputContext,
  Invariant,
  OutsideHost,
  Query,
  ReceivedRequest,
  RequestHeaders,
  Send,
  Step,
  TestDefinition,
  Visit,
} from './types.ts'
export { type AtomicOptions, atomic } from './visit/atomic.ts'
