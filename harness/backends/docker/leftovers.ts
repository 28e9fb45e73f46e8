/**
 * Finds dead runs whose controller process we cannot see, because it is in another container or on another machine.
 * When in doubt, a run counts as alive.
 *
 * We share only the engine with such a controller. A live controller keeps a connection to its agent open, and the
 * agent's program exits when that connection closes. So a run is dead if none of its agents runs that program. A run
 * that is just starting has no connection yet, so it must also be older than `STARTUP_GRACE_MS`.
 */
import { findLiveness } from '../../base/controller.ts'
import { callEngine, type Engine } from '../shared/engine/engine.ts'
import { type Labels, labelKeys, readControllerLabel } from '../shared/engine/labels.ts'

/** A container, network or volume. */
export interface RunResource {
  readonly engine: Engine
  readonly id: string
  readonly labels: Labels
  /** The creation time by the engine's clock, in ms since 1970. */
  readonly createdMs: number
  readonly isRunning?: boolean
  readonly isNetwork?: true
  readonly isOverlay?: boolean
}

/** The grace period for a starting cluster: the longest time from creating a resource to connecting to the agent. */
export const STARTUP_GRACE_MS = 60_000

/** The grace period for containers that have no agent, such as those that copy the files of an image. */
const WITHOUT_AGENT_MS = 3_600_000

/** Finds the dead runs among the owners of these resources, which may be on several engines. @returns their keys */
export const findAbandonedRuns = async (
  resources: readonly RunResource[],
  startMs = STARTUP_GRACE_MS,
): Promise<ReadonlySet<string>> => {
  const dead = new Set<string>()
  for (const key of new Set(resources.map(({ labels }) => toRunKey(labels)))) {
    const runResources = resources.filter(({ labels }) => toRunKey(labels) === key)
    const controller = readControllerLabel(runResources[0]!.labels)
    if (findLiveness(controller) === 'unknown' && (await isAbandoned(runResources, startMs))) dead.add(key)
  }
  return dead
}

/** Identifies a run by its controller and its id, because two controllers may use the same id, such as `doctor`. */
export const toRunKey = (labels: Labels): string => `${readControllerLabel(labels)} ${labels[labelKeys.run]}`

const isAbandoned = async (runResources: readonly RunResource[], startMs: number): Promise<boolean> => {
  if (runResources.some(({ labels, isRunning }) => labels[labelKeys.attached] && isRunning)) return false
  const agents = runResources.filter(({ labels }) => labels[labelKeys.agent])
  const isCluster = agents.length > 0 || runResources.some(({ isNetwork }) => isNetwork)
  // Assume that the run is alive: every Swarm manager lists an overlay network, even if the agents are on other hosts.
  if (agents.length === 0 && runResources.some(({ isOverlay }) => isOverlay)) return false
  if (!((await findIdleMs(runResources)) > (isCluster ? startMs : WITHOUT_AGENT_MS))) return false
  return !(await Promise.all(agents.map(isConnected))).includes(true)
}

/** The age of the newest resource; NaN if any age is unknown. Each age is measured on the clock of its own engine. */
const findIdleMs = async (runResources: readonly RunResource[]): Promise<number> => {
  const engines = [...new Set(runResources.map(({ engine }) => engine))]
  const ages = await Promise.all(
    engines.map(async (engine) => {
      const { SystemTime } = await callEngine('ask the engine for its time', () => engine.info())
      return runResources
        .filter((resource) => resource.engine === engine)
        .map(({ createdMs }) => Date.parse(SystemTime) - createdMs)
    }),
  )
  return Math.min(...ages.flat())
}

const isConnected = async ({ engine, id: agent }: RunResource): Promise<boolean> => {
  const inspect = () => engine.getContainer(agent).inspect()
  const { ExecIDs } = (await callEngine('inspect an agent', inspect, [404])) ?? {}
  const programs = await Promise.all(
    (ExecIDs ?? []).map((id) => callEngine('inspect an agent', () => engine.getExec(id).inspect(), [404])),
  )
  return programs.some((program) => program?.Running)
}
