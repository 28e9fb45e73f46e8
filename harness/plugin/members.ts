/** Nodes of a cluster, before and during a run. */

/** A member of a cluster before it runs. Names are unique within the cluster: `n1`, `s2`. */
export interface Member {
  readonly name: string
  /** Its role in the system: `server`, `sentinel`. Faults can target a role. */
  readonly role: string
  /** Whether workload clients connect to it. */
  readonly serves: boolean
  /** Its service in a compose file. Faults can target a service as they target a role. */
  readonly service?: string
}

/** The role of a helper that has ended before the run begins. Faults do not choose its links. */
export const JOB_ROLE = 'job'

/** Members of the role or service `from` connect to members of `to`, such as workers to their database. */
export interface Dependency {
  readonly from: string
  readonly to: string
}

/** A member with its address inside the cluster. */
export interface Peer extends Member {
  readonly address: string
  /** The version of the system that it starts with, if that is not the default. */
  readonly version?: string
}

export interface Endpoint {
  readonly host: string
  readonly port: number
}

/** A node of a running cluster. */
export interface ClusterNode extends Peer {
  /** The address at which this process reaches one of the node's ports. For other processes, see `Cluster.tunnel`. */
  endpoint(port: number): Endpoint
}
