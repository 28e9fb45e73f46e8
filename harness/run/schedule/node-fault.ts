/** The usual kind of fault: its plan names nodes by `targets`, which are resolved when it is injected. */

import { z } from 'zod'
import type { Json } from '../../../checkers/shared/fault-events.ts'
import { defineFault } from '../../base/define.ts'
import type { Ability } from '../../plugin/capabilities/abilities.ts'
import type { Cluster } from '../../plugin/cluster.ts'
import type { ClusterFor, Fault, FaultDeclaration } from '../../plugin/fault.ts'
import type { Random } from '../../plugin/random.ts'
import type { Topology } from '../../plugin/topology.ts'
import { planTargets, resolveTargets, type Targets, targets, unknownTargets } from './targets.ts'

/** The schema of a plan that has only `targets`. */
export const targetsOnly = z.strictObject({ targets })

export interface NodeFault<P extends Json & { readonly targets: Targets }, D extends Json, A extends Ability>
  extends Omit<FaultDeclaration<P, D, A>, 'schema' | 'unknownNodes' | 'refuses' | 'plan' | 'inject'> {
  /** Validates a plan. Absent: a plan has `targets` and nothing else. */
  readonly schema?: z.ZodType<P>
  refuses?(plan: NoInfer<P>, topology: Topology): string | undefined
  /**
   * Generates a plan (see `Fault.plan`). By default, the first plan targets the leader, and later plans one node, a
   * minority or all nodes.
   */
  plan?(topology: Topology, random: Random, nth: number): NoInfer<P>
  /** Leaves out targets that must not be hit at this moment. @throws Error if none is left */
  readonly choose?: (cluster: ClusterFor<NoInfer<A>>, wanted: readonly string[], plan: P) => Promise<readonly string[]>
  /**
   * Injects the fault on these nodes.
   * @returns the details to record in the history; undefined records just the nodes
   */
  readonly inject: (cluster: ClusterFor<NoInfer<A>>, nodes: readonly string[], plan: P) => Promise<D | undefined>
}

/**
 * A schedule is planned before a node turns out to be a job. A fault that would hit only such nodes hits another one.
 */
const withoutFinishedJobs = ({ nodes, processes }: Cluster, wanted: readonly string[]): readonly string[] => {
  const isAlive = (name: string): boolean => processes?.hasFinished?.(name) !== true
  if (wanted.length === 0 || wanted.some(isAlive)) return wanted.filter(isAlive)
  return nodes
    .map(({ name }) => name)
    .filter(isAlive)
    .slice(0, 1)
}

type Hit = { readonly targets: readonly string[] }

/**
 * Declares a fault that hits some nodes. schism chooses the nodes, or a plan names them by `targets`. `needs` narrows
 * the type of the cluster, as for `defineFault`. `observe` and `healed` must ask the nodes: a fault counts only with
 * evidence.
 * @example
 * ```ts
 * import assert from 'node:assert'
 * import { defineNodeFault } from 'schism'
 *
 * export const flag = defineNodeFault({
 *   summary: 'creates the file that puts a node into maintenance',
 *   needs: [],
 *   evidence: 'the file exists',
 *   async inject(cluster, nodes) {
 *     for (const node of nodes) await cluster.exec(node, ['touch', '/tmp/maintenance'])
 *   },
 *   async observe(cluster, { targets }) {
 *     const files = await cluster.exec(targets[0]!, ['ls', '/tmp'])
 *     return { held: files.includes('maintenance'), summary: files }
 *   },
 *   async heal(cluster) {
 *     for (const { name } of cluster.nodes) await cluster.exec(name, ['rm', '-f', '/tmp/maintenance'])
 *   },
 *   async healed(cluster, { targets }) {
 *     const files = await cluster.exec(targets[0]!, ['ls', '/tmp'])
 *     return { held: !files.includes('maintenance'), summary: files }
 *   },
 * })
 * assert(flag.schema.safeParse({ targets: 'minority' }).success)
 * ```
 */
export const defineNodeFault = <
  P extends Json & { readonly targets: Targets } = { readonly targets: Targets },
  A extends Ability = never,
  D extends Json = Hit,
>({
  schema = targetsOnly as z.ZodType as z.ZodType<P>,
  plan = (topology, random, nth) => ({ targets: planTargets(topology, random, nth, 'all') }) as P,
  choose = async (_, wanted) => wanted,
  ...fault
}: NodeFault<P, D, A>): Fault<P, D> =>
  defineFault<P, D, A>({
    ...fault,
    schema,
    plan,
    unknownNodes: (planned, topology) => unknownTargets(planned.targets, topology),
    async inject(cluster, planned) {
      const wanted = withoutFinishedJobs(cluster, await resolveTargets(cluster, planned.targets))
      const nodes = await choose(cluster, wanted, planned)
      const done = await fault.inject(cluster, nodes, planned)
      return { targets: nodes, done: done ?? ({ targets: nodes } as Json as D) }
    },
  })
