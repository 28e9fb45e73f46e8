/** The cluster as a fault planner sees it before the run. */
import type { Dependency, Member } from './members.ts'

export interface Topology {
  readonly members: readonly Member[]
  /**
   * The system's helper containers (see `System.helpers`). A plan may name them as the ends of links, but not as
   * targets.
   */
  readonly helpers?: readonly Member[]
  /** Which members call which other members (see `System.dependencies`). */
  readonly dependencies?: readonly Dependency[]
  /** Whether the system reports its leader: enables the target `primary`. */
  readonly hasPrimaries: boolean
  /** Whether a restart may change a node's address. */
  readonly hasDynamicAddresses?: true
  /**
   * Set if the system does not, but schism can infer its leader from the traffic. A plan may then name `primary` too.
   */
  readonly canInferLeader?: true
  /** Whether nodes can be added and removed at run time: enables the fault `membership`. */
  readonly hasMembership?: boolean
  /** The upgrade path, and the versions that the nodes start with. Absent if the version cannot change. */
  readonly versions?: { readonly steps: readonly string[]; readonly initial: readonly string[] }
  /** Whether generated faults follow Maelstrom's rules (see `System.hasMaelstromFaults`). */
  readonly hasMaelstromFaults?: true
  /** The members that declare no data folder, if others do. Generated disk faults spare them. */
  readonly stateless?: readonly string[]
  /** How many nodes may lose their disks at a time, as in `System`. */
  readonly spareDisks?: number
  /** How long the system takes to replace its leader, if a hunt has measured that. Its timeouts are about as long. */
  readonly failoverMs?: number
}
