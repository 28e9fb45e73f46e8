/** Validates the user's request, then starts or attaches the cluster with the same code that runs use. */
import { randomBytes } from 'node:crypto'
import { z } from 'zod'
import { composeSystem, type UserSystem } from '../../../results/contracts/user-system.ts'
import { omitUndefined } from '../../../results/defined.ts'
import type { ClusterRequest, RunningCluster } from '../../backends/cluster.ts'
import { READY_MS } from '../../backends/cluster.ts'
import { type AttachedCluster, attachCluster } from '../../backends/docker/attached.ts'
import { chooseStorage } from '../../backends/docker/disks/storage.ts'
import { dockerCluster } from '../../backends/docker/docker.ts'
import { loadPlugIns } from '../../base/catalog.ts'
import { UsageError } from '../../base/errors.ts'
import { parseOptions } from '../../base/options.ts'
import type { Ability } from '../../plugin/capabilities/abilities.ts'
import { CLIENTS } from '../../plugin/capabilities/traffic.ts'
import type { Fault } from '../../plugin/fault.ts'
import type { Topology } from '../../plugin/topology.ts'
import { chooseNodeCount } from '../../run/plan.ts'
import { formatFirstIssue } from '../../run/schedule/check.ts'
import { parseFaults } from '../../run/schedule/short-form.ts'
import { buildTopology } from '../../run/schedule/topology.ts'
import { NO_CLIENT } from '../../targets/no-client.ts'
import { loadSystem } from '../../targets/resolve.ts'

/** A cluster that runs, but may not be ready yet. */
export interface OpenCluster extends AttachedCluster {
  readonly topology: Topology
  readonly faults: ReadonlyMap<string, Fault>
  readonly seed: number
  readonly readyMs: number
  /** True if schism attached to existing containers. They keep running after the cluster is stopped. */
  readonly isAttached: boolean
}

export type OpenContext = Pick<ClusterRequest, 'progress' | 'signal'>

/** The schema of a timeout in ms. It has a maximum because Node's timers overflow at 2^31 ms. */
export const timeoutSchema = z.int().min(1).max(2_000_000_000)

const attachOptions = z.strictObject({ seed: z.int().min(0).default(0) })

const clusterOptions = attachOptions.extend({
  nodes: z.int().optional(),
  version: z.string().optional(),
  options: z.record(z.string(), z.union([z.string(), z.number(), z.boolean()])).default({}),
  faults: z.array(z.string()).default([]),
  readyTimeoutMs: timeoutSchema.optional(),
})

const composeSource = composeSystem.partial({ services: true, client: true })

/** Validates a value against a schema. @throws UsageError whose message begins with `place` */
export const parseOrThrow = <T>(place: string, schema: z.ZodType<T>, value: unknown): T => {
  const parsed = schema.safeParse(value)
  if (parsed.success) return parsed.data
  throw new UsageError(`${place}: ${formatFirstIssue(parsed.error)}`)
}

const parseSource = (source: unknown): UserSystem => {
  if (typeof source === 'string') return source
  if (typeof source !== 'object' || source === null)
    throw new UsageError('startCluster: expected the name or file of a system, or { compose: FILE }')
  return {
    services: ['*'],
    client: NO_CLIENT,
    ...omitUndefined(parseOrThrow('startCluster', composeSource, source)),
  } as UserSystem
}

const makeId = (name: string): string => `${name.replaceAll(/[^\w-]/g, '-')}-${randomBytes(4).toString('hex')}`

export const startOwnedCluster = async (
  source: unknown,
  options: unknown,
  context: OpenContext,
): Promise<OpenCluster> => {
  const asked = parseOrThrow('startCluster', clusterOptions, options)
  const { version } = asked
  const userSystem = parseSource(source)
  const { spec, system, catalog, remarks } = await loadSystem({ system: '', userSystem })
  for (const line of remarks) context.progress(line)
  const nodes = chooseNodeCount({ ...spec, ...omitUndefined({ nodes: asked.nodes }) }, system, 'nodes')
  const topology = buildTopology(system, nodes, version)
  const texts = Object.entries(asked.options).map(([name, value]) => [name, String(value)])
  const needs = parseFaults(asked.faults, catalog.faults).map(
    ({ name }) => [name, catalog.faults.get(name)!.needs] as const,
  )
  const running: RunningCluster = await dockerCluster.up({
    ...context,
    runId: makeId(spec.system),
    systemName: spec.system,
    system,
    nodes,
    options: parseOptions(system.options, Object.fromEntries(texts), 'option'),
    needs: Object.fromEntries(needs),
    ...omitUndefined({ version }),
  })
  const prepared = needs.flatMap(([, abilities]) => abilities)
  return {
    running,
    topology,
    faults: catalog.faults,
    seed: asked.seed,
    readyMs: asked.readyTimeoutMs ?? system.readyMs ?? READY_MS,
    isAttached: false,
    refresh: async () => {},
    findObstacle: (fault) =>
      isPrepared(fault.needs, prepared)
        ? undefined
        : `the cluster must be prepared for it: add faults: ['${fault.name}'] to the options of startCluster`,
  }
}

/**
 * Whether the cluster was started with the disks, spare nodes and images that a fault needs. They cannot be added
 * later.
 */
const isPrepared = (needs: readonly Ability[], prepared: readonly Ability[]): boolean =>
  chooseStorage({ needs, prepared }) === chooseStorage({ prepared }) &&
  needs.every((need) => (need !== 'spare' && need !== 'versions') || prepared.includes(need))

const containerIds = z
  .record(
    z.string(),
    z
      .string('expected the ID of a container, or an object with getId()')
      .regex(/^\/?\w[\w.-]*$/, 'expected the ID or name of a container'),
    'expected containers by name, such as { redis: container }',
  )
  .refine((ids) => Object.keys(ids).length > 0, 'expected at least one container')

export const attachExistingContainers = async (
  given: unknown,
  options: unknown,
  context: OpenContext,
): Promise<OpenCluster> => {
  const { seed } = parseOrThrow('attachContainers', attachOptions, options)
  const containers = parseOrThrow('attachContainers', containerIds, given)
  // Restrict the container names, because they are inserted into network rules.
  const wrong = Object.keys(containers).find((name) => name === CLIENTS || !/^[\w.-]+$/.test(name))
  if (wrong !== undefined)
    throw new UsageError(
      `attachContainers: ${JSON.stringify(wrong)}: expected a name of letters, digits, - and _, other than "${CLIENTS}"`,
    )
  const faults = await loadPlugIns('faults')
  const attached = await attachCluster({ ...context, runId: makeId('attached'), containers })
  return {
    running: attached.running,
    topology: { members: attached.running.nodes, hasPrimaries: false },
    faults,
    seed,
    readyMs: READY_MS,
    isAttached: true,
    refresh: () => attached.refresh(),
    findObstacle: (fault, active) => attached.findObstacle(fault, active),
  }
}
