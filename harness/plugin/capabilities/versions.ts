/** The versions of a system that a cluster's nodes run. */
export interface Versions {
  /** The upgrade path, oldest first. The running system moves along it one step at a time. */
  readonly steps: readonly string[]
  /** How long nodes may take to serve clients again, ms. */
  readonly readyMs: number
  /** The version that a node runs, or will run when it starts. */
  of(node: string): string
  /** Switches a stopped node to another version, and keeps its data. */
  change(node: string, version: string): Promise<void>
  /** Completes an upgrade once all nodes run the new version, for example by enabling its features. */
  finish(): Promise<void>
}
