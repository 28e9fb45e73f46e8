/** The messages between a user's process and the process that owns its cluster (`owner-main.ts`). */
import type { Evidence, Exit, Json } from '../../../checkers/shared/fault-events.ts'
import type { Reason } from '../../../results/contracts/outcome.ts'
import type { ContainerAddress, TunnelRoute } from '../../backends/cluster.ts'
import type { Endpoint, HealEvidence } from './types.ts'

export interface InjectionResult {
  /** Identifies this injection in a later `heal`. */
  readonly episode: number
  /** The name of the fault, without the settings of a short form. */
  readonly fault: string
  readonly targets: readonly string[]
  readonly evidence: Evidence
}

export interface ClusterLayout {
  readonly containers: readonly ContainerAddress[]
  /** `route` and `proxy` are undefined if this machine reaches the containers without a tunnel. */
  readonly route: TunnelRoute | undefined
  readonly proxy: string | undefined
}

export interface OwnerOperations {
  /** `source` and `options` are as the user gave them, and not yet checked. */
  start(source: unknown, options: unknown): Promise<void>
  attach(containers: unknown, options: unknown): Promise<void>
  list(): Promise<ClusterLayout>
  forward(endpoint: Endpoint): Promise<Endpoint>
  primaries(): Promise<readonly string[]>
  inject(fault: string, plan: Json): Promise<InjectionResult>
  heal(episode: number): Promise<HealEvidence>
  ready(timeoutMs: number | undefined): Promise<void>
  logs(node: string, lines: number): Promise<string>
  exec(node: string, argv: readonly string[]): Promise<string>
  exits(): Promise<readonly Exit[]>
  stop(): Promise<void>
}

export interface OwnerRequest {
  readonly id: number
  readonly operation: keyof OwnerOperations
  readonly args: readonly unknown[]
}

export type OwnerMessage =
  | { readonly line: string }
  | { readonly id: number; readonly value: unknown }
  | { readonly id: number; readonly failure: Reason }
  /** Sent when the owner process has hit an uncaught error and has stopped the cluster. */
  | { readonly crash: Reason }
