/**
 * The API of plug-ins: everything that a system, workload or fault imports. The interfaces are in `plugin/`, one file
 * per kind of plug-in. Inside `harness/`, only `library/index.ts` imports this file, to publish it. The build leaves
 * exports that are marked as internal out of the package's types: they are for built-in plug-ins only.
 */
export type { Anomaly, Checker, CheckerPlugin, Verdict } from '../checkers/core/checker.ts'
export type { Call, Key } from '../checkers/core/history/history.ts'
export type { Effect, EffectsCall } from '../checkers/shared/effects.ts'
export type { Evidence, Json } from '../checkers/shared/fault-events.ts'
export {
  atLeast,
  type ConsistencyModel,
  type IsolationLevel,
  implies,
} from '../checkers/shared/promises.ts'
export type { PlannedEpisode, Schedule, Trigger } from '../results/contracts/schedule.ts'
export {
  type ErrorName,
  errorCodes,
  isDefinite,
  refusal,
} from './backends/shared/node/message-errors.ts'
export { defineSimulation, type Simulation } from './backends/shared/node/simulation.ts'
export { defineFault, defineSystem, defineTemplate, defineWorkload } from './base/define.ts'
export { BrokenClient, DefiniteError, Refused, UsageError } from './base/errors.ts'
export { MalformedAnswer } from './base/malformed-answer.ts'
export { defineDriver } from './base/npm.ts'
export { random } from './base/random.ts'
export type { CiOptions } from './commands/ci/config.ts'
export { type CheckerDeclaration, defineChecker } from './judge/define-checker.ts'
export type * from './plugin/assertions.ts'
export type {
  Ability,
  abilities,
  Capability,
  CapabilityFor,
} from './plugin/capabilities/abilities.ts'
export type * from './plugin/capabilities/breakpoints.ts'
export type * from './plugin/capabilities/clocks.ts'
export type * from './plugin/capabilities/disks.ts'
export type * from './plugin/capabilities/logs.ts'
export * from './plugin/capabilities/lookups.ts'
export type * from './plugin/capabilities/membership.ts'
export type * from './plugin/capabilities/message-events.ts'
export type * from './plugin/capabilities/messages.ts'
export type * from './plugin/capabilities/network.ts'
export type * from './plugin/capabilities/preemption.ts'
export type * from './plugin/capabilities/processes.ts'
export * from './plugin/capabilities/requests.ts'
export type * from './plugin/capabilities/resources.ts'
export type * from './plugin/capabilities/traffic.ts'
export { CLIENTS } from './plugin/capabilities/traffic.ts'
export type * from './plugin/client.ts'
export type * from './plugin/cluster.ts'
export type * from './plugin/container.ts'
export type * from './plugin/data-types.ts'
export type * from './plugin/fault.ts'
export type * from './plugin/generator.ts'
export type * from './plugin/members.ts'
export type * from './plugin/options.ts'
export type * from './plugin/packages.ts'
export type * from './plugin/program.ts'
export type * from './plugin/protocol.ts'
export type * from './plugin/random.ts'
export type * from './plugin/recording.ts'
export type * from './plugin/system.ts'
export type * from './plugin/template.ts'
export type * from './plugin/topology.ts'
export type * from './plugin/workload.ts'
export { defineNodeFault, type NodeFault, targetsOnly } from './run/schedule/node-fault.ts'
export {
  planTargets,
  resolveTargets,
  type Targets,
  targets,
  unknownTargets,
} from './run/schedule/targets.ts'
export {
  type ClientSettings,
  type Part,
  type PartSettings,
  type ProtocolClients,
  protocolClients,
  withParts,
} from './targets/parts.ts'

// For built-in plug-ins only.

/** @internal */
export { codeOf, fieldsOf, fullMessageOf, isRecord } from '../checkers/core/js-values.ts'
/** @internal */
export { withMistake } from '../checkers/core/mistakes.ts'
/** @internal */
export { truncate } from '../checkers/shared/format.ts'
export type { LogLine } from '../checkers/shared/log-events.ts'
/** @internal */
export { programContainerSpec } from './backends/shared/node/spec.ts'
/** @internal */
export { bundle } from './base/bundle.ts'
/** @internal */
export { monotonicMs } from './base/clock.ts'
export { maskIds } from './base/mask-ids.ts'
/** @internal */
export { compilePattern, findPatternProblem } from './base/patterns.ts'
/** @internal */
export { isNotStarted, killTree, processGroupOptions } from './base/platform.ts'
/** @internal */
export { CONDA_NODE } from './plugin/container.ts'
/** @internal */
export {
  expandNames,
  listEndpoints,
  maxTargetCount,
  minorityOf,
  unknownEndpoints,
} from './run/schedule/targets.ts'
