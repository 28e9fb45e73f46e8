/** The conditions under which a short run can take place. None of them stops a node. */

import type { RunRecord } from '../../../results/contracts/run.ts'
import { random } from '../../base/random.ts'
import { builtIn, type PlannedFault } from '../../run/schedule/built-in.ts'
import { retarget } from '../../run/schedule/targets.ts'
import { buildTopology, listReplicas } from '../../run/schedule/topology.ts'
import type { Knowledge } from './knowledge.ts'

/** Returns the changes to a run without faults, or undefined if this hunt cannot have the condition. */
type Condition = (run: RunRecord, knowledge: Knowledge) => Partial<RunRecord> | undefined

const DAY_S = 86_400

const withFault = ({ timeLimitS, schedule }: RunRecord, knowledge: Knowledge, planned: PlannedFault, at = 0) =>
  knowledge.mayPlace(planned.fault)
    ? { schedule: { ...schedule, episodes: [{ at, for: timeLimitS - at - 0.1, ...planned }] } }
    : undefined

const keepMembers = ({ members }: RunRecord, test: (node: string) => boolean | undefined): readonly string[] =>
  members.map(({ name }) => name).filter(test)

/**
 * One replica hears the others late, while its clients stay near. If their links were slow too, no read could overtake
 * the replication.
 */
const laggingReplica: Condition = (run, knowledge) => {
  const { seeksFailovers, keepsSpeed } = knowledge.policy
  const replicas = listReplicas(run.members)
  if (!seeksFailovers || keepsSpeed || replicas.length < 2) return undefined
  return withFault(
    run,
    knowledge,
    builtIn.slowLinks({ links: { of: replicas.slice(-1), way: 'in' }, ms: 50, jitterMs: 0 }),
  )
}

/** Calls take almost no virtual time, so they seldom overlap on fast links. */
const slowLinks: Condition = (run, knowledge) => {
  const ms = run.seed % 2 === 1 ? 15 : 30
  const slow = builtIn.slowLinks({ links: { of: 'all', with: 'all' }, ms, jitterMs: ms })
  return knowledge.policy.keepsSpeed ? undefined : withFault(run, knowledge, slow)
}

/** A database holds its locks while it waits for the disk, so this finds races within one statement. */
const slowDisks: Condition = (run, knowledge) => {
  const targets = keepMembers(run, (node) => knowledge.syncingNodes.has(node))
  if (targets.length === 0 || knowledge.policy.keepsSpeed) return undefined
  return withFault(run, knowledge, builtIn.slowDisks(targets, 262_144))
}

/** A data race needs a second call to arrive during a pause, so the rate is high. */
const preemption: Condition = (run, knowledge) => {
  const { threadedNodes, catalog, system, hunt, policy } = knowledge
  const own = keepMembers(run, (node) => threadedNodes.get(node))
  const targets = own.length > 0 ? own : keepMembers(run, (node) => threadedNodes.has(node))
  const chance = random(run.seed).fork('races')
  const fault = 'preempt'
  const plan = retarget(catalog.faults.get(fault)!.plan(buildTopology(system, run.nodes), chance, 0), targets)
  const { rate = 100, placement = chance.pick(['spread', 'together'] as const) } = hunt
  const at = run.timeLimitS * (policy.calmShare ?? 0)
  const timeLimitS = at + run.timeLimitS / 2
  const paused = targets.length > 0 ? withFault({ ...run, timeLimitS }, knowledge, { fault, plan }, at) : undefined
  return paused && { ...paused, rate, placement, timeLimitS }
}

/** The date changes in the middle of the run, in UTC. No clock jumps. */
const midnight: Condition = ({ startDate, timeLimitS }, { startS }) => {
  if (startDate === undefined || startDate.includes('T') || startS === undefined) return undefined
  const start = new Date(Date.parse(startDate) + 1000 * Math.round(DAY_S - startS - timeLimitS / 2))
  return { startDate: start.toISOString().replace('.000', '') }
}

export const conditions: Readonly<Record<string, Condition>> = {
  laggingReplica,
  slowLinks,
  slowDisks,
  midnight,
  preemption,
  none: () => ({}),
}
