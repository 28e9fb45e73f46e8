/** `schism/cluster`: clusters and faults for your own tests and drivers. See docs/guides/library.md. */
export type { Evidence, Exit } from '../../../checkers/shared/fault-events.ts'
export { EnvironmentError, FaultWithoutEffect, NotReady, UsageError } from '../../base/errors.ts'
export type { FaultPlans } from './fault-plans.ts'
export { attachContainers, startCluster } from './start.ts'
export type { Links, Targets } from './targets.ts'
export type {
  ActiveFault,
  AttachOptions,
  ClusterOptions,
  ClusterSource,
  ComposeSource,
  ContainerReference,
  Endpoint,
  FaultName,
  HealEvidence,
  NodeInfo,
  TestCluster,
} from './types.ts'
