/**
 * The abilities that faults require from a cluster. They are checked before the tested system starts, because machines,
 * kernels and container engines differ: a fault that cannot be installed is refused in one line instead of failing in
 * the middle of a run.
 */

/** Ability → its meaning, for `schism doctor` and the documentation. */
export const abilities = {
  partition: 'nftables rules in the nodes’ network namespaces',
  hold: 'packets held in a kernel queue and released together',
  loss: 'random loss of packets',
  delay: 'packets delayed, with jitter',
  duplicate: 'packets sent twice',
  reorder: 'packets delivered out of order',
  corrupt: 'packets with a wrong byte',
  rate: 'a bandwidth limit on a link',
  reset: 'connections closed by a TCP reset',
  requests: 'one chosen request between two nodes lost or held',
  processes: 'nodes killed and restarted',
  addresses: 'nodes that get another IP address',
  signals: 'signals sent to single processes of a node',
  freezer: 'nodes frozen by the cgroup freezer, or by SIGSTOP where containers have none',
  clock: 'the wall clock of single processes shifted in their vDSO',
  files: 'files in a node’s data folder read and modified from outside',
  volume: 'a separate file system for each data folder, whose unsynced writes can be dropped',
  'disk-rate': 'a limit on a node’s disk throughput',
  breakpoint: 'a node crashed, or a thread held, at a chosen system call',
  preemption: 'threads of native code paused between two instructions',
  cpu: 'a limit on a node’s CPU time',
  memory: 'a limit on a node’s memory',
  fds: 'a limit on a process’ open files',
  membership: 'nodes added to and removed from the tested system',
  versions: 'nodes that get another version of the tested system and keep their data',
  spare: 'a spare node that can be added to the cluster',
} as const
export type Ability = keyof typeof abilities

/** What every network offers that schism carries itself. */
export const CARRIER_ABILITIES: readonly Ability[] = ['partition', 'hold', 'loss', 'delay', 'duplicate', 'reorder']

/** Only the supervisor of virtual time has these. */
export const SUPERVISOR_ABILITIES: readonly Ability[] = ['breakpoint', 'requests', 'preemption', 'addresses']

/** For each capability of a cluster: the abilities that a fault uses through it. */
interface AbilitiesByCapability {
  network: 'partition'
  traffic: 'hold' | 'loss' | 'delay' | 'duplicate' | 'reorder' | 'corrupt' | 'rate' | 'reset'
  requests: 'requests'
  processes: 'processes' | 'addresses' | 'signals' | 'freezer'
  clocks: 'clock'
  disks: 'files' | 'volume' | 'disk-rate'
  breakpoints: 'breakpoint'
  preemption: 'preemption'
  resources: 'cpu' | 'memory' | 'fds'
  membership: 'membership' | 'spare'
  versions: 'versions'
}

/** A field of `Cluster` through which faults act. Some kinds of cluster lack it. */
export type Capability = keyof AbilitiesByCapability

/** Maps abilities to the `Cluster` fields that provide them. For example, `CapabilityFor<'volume'>` is `'disks'`. */
export type CapabilityFor<A extends Ability> = {
  [C in Capability]: [A & AbilitiesByCapability[C]] extends [never] ? never : C
}[Capability]
