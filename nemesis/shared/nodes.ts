/** What faults of nodes share: their plans name nodes by `targets`, and healing starts the nodes that ended. */
import { z } from 'zod'
import {
  type Ability,
  type Cluster,
  type ClusterFor,
  type ClusterWith,
  defineFault,
  type Evidence,
  type Fault,
  type FaultDeclaration,
  type Injection,
  type Json,
  type ProcessState,
  type Random,
  resolveTargets,
  type Targets,
  type Topology,
  targets,
  unknownTargets,
} from '../../harness/index.ts'

interface NodeFault<
  P extends Json & { readonly targets: Targets },
  D extends Json,
  A extends Ability,
> extends Omit<FaultDeclaration<P, D, A>, 'unknownNodes' | 'refuses' | 'plan' | 'inject'> {
  refuses?(plan: NoInfer<P>, topology: Topology): string | undefined
  plan(topology: Topology, random: Random, nth: number): NoInfer<P>
  /** Leaves out targets that must not be hit at this moment. @throws Error if none is left */
  readonly choose?: (
    cluster: ClusterFor<NoInfer<A>>,
    wanted: readonly string[],
    plan: P,
  ) => Promise<readonly string[]>
  /** Hits these nodes. @returns what the history records as done; nothing: the nodes */
  readonly inject: (
    cluster: ClusterFor<NoInfer<A>>,
    nodes: readonly string[],
    plan: P,
  ) => Promise<D | undefined>
}

type Hit = { readonly targets: readonly string[] }

/** A fault that hits the nodes which its plan names by `targets`. */
export const defineNodeFault = <
  P extends Json & { readonly targets: Targets },
  A extends Ability,
  D extends Json = Hit,
>({
  choose = async (_, wanted) => wanted,
  ...fault
}: NodeFault<P, D, A>): Fault<P, D> =>
  defineFault<P, D, A>({
    ...fault,
    unknownNodes: (plan, topology) => unknownTargets(plan.targets, topology),
    async inject(cluster, plan) {
      const nodes = await choose(cluster, await resolveTargets(cluster, plan.targets), plan)
      const done = await fault.inject(cluster, nodes, plan)
      return { targets: nodes, done: done ?? ({ targets: nodes } as Json as D) }
    },
  })

/** The schema of a plan that says nothing but which nodes are hit. */
export const targetsOnly = z.strictObject({ targets })

/** Evidence that holds when all targets show it: `2 of 3 nodes frozen`. */
export const countEvidence = (
  count: number,
  { length }: readonly string[],
  what: string,
  details?: Json,
): Evidence => ({
  held: count === length,
  summary: `${count} of ${length} ${what}`,
  ...(details === undefined ? {} : { details }),
})

export const nodeNames = ({ nodes }: Cluster): readonly string[] => nodes.map(({ name }) => name)

/** The nodes whose files a fault has damaged; none on a cluster whose files cannot be reached. */
export const findDamaged = async ({ disks }: Cluster): Promise<readonly string[]> =>
  (await disks?.damaged().catch(() => undefined)) ?? []

/** Starts all nodes that do not run. */
export const startNodes = (cluster: ClusterWith<'processes'>): Promise<void> =>
  cluster.processes.start(nodeNames(cluster))

export const readStates = (
  cluster: ClusterWith<'processes'>,
  nodes: readonly string[],
): Promise<readonly ProcessState[]> =>
  Promise.all(nodes.map((name) => cluster.processes.state(name)))

/** The process id of each node; null where it does not run. */
export const readPids = async (
  cluster: ClusterWith<'processes'>,
  nodes: readonly string[],
): Promise<readonly (number | null)[]> =>
  (await readStates(cluster, nodes)).map(({ pid }) => pid ?? null)

export const countInState = async (
  cluster: ClusterWith<'processes'>,
  nodes: readonly string[],
  wanted: ProcessState['state'],
): Promise<number> =>
  (await readStates(cluster, nodes)).filter(({ state }) => state === wanted).length

/** Evidence that the targets' processes are gone. */
export const checkGone = async (
  cluster: ClusterWith<'processes'>,
  { targets }: Pick<Injection, 'targets'>,
): Promise<Evidence> =>
  countEvidence(await countInState(cluster, targets, 'gone'), targets, 'processes gone')

/** Evidence that the targets run, after healing. */
export const checkRunning = async (
  cluster: ClusterWith<'processes'>,
  { targets }: Pick<Injection, 'targets'>,
): Promise<Evidence> => {
  const states = await readStates(cluster, targets)
  const running = states.filter(({ state }) => state === 'running').length
  const pids = states.map(({ pid }) => pid ?? null)
  return countEvidence(running, targets, 'processes run again', { pids })
}
