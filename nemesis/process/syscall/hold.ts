/**
 * Holds one thread of some nodes just before a system call, while their other threads go on. A page fault or an
 * overloaded host can do that. Code that checks a condition and then acts on it, without a lock, now acts on an
 * outdated check.
 */
import { z } from 'zod'
import { type FaultPoint, planTargets, type RecordedRun } from '../../../harness/index.ts'
import { defineNodeFault } from '../../shared/nodes.ts'
import { awaitBreakpoints, breakpointPlanFields, checkBreakpoints, findBreakpointWarning } from './breakpoints.ts'
import { listFileChanges } from './file-changes.ts'

/** A sync belongs to the last request to its node, if that came this recently; s. */
const RESPONSE_S = 0.01
const HOLD_S = 1

type Plan = z.infer<typeof schema>

const toPoint = (unit: string, place: string, fromS: number, actsAt: number, plan: Plan): FaultPoint<Plan> => ({
  unit,
  place,
  way: 'held',
  rank: 2,
  pairRank: 0.2,
  isBasic: true,
  at: fromS,
  for: actsAt - fromS + HOLD_S,
  actsAt,
  plan,
})

/**
 * Lists the syncs that a request waits for. A database holds its locks until then, and other transactions still read
 * the old rows. So a rival call meets the races within one statement, which no delay of a request can reach.
 */
const listHeldSyncs = ({ events, topology, fromS, untilS }: RecordedRun) => {
  const points = new Map<string, FaultPoint<Plan>>()
  const syncs = events.filter((event) => event.type === 'sync')
  const requests = events.filter((event) => event.type === 'request')
  for (const sync of syncs.filter(({ at }) => at > fromS && at < untilS)) {
    const { node } = sync
    const request = requests.findLast(({ to, at }) => to === node && at <= sync.at)
    if (request === undefined || sync.at - request.at > RESPONSE_S || !sync.call.includes('sync')) continue
    const { role, service = role } = topology.members.find(({ name }) => name === node)!
    const place = `${role}: ${request.words}`
    const label = { row: `${service}: the sync for ${request.name ?? request.words}` }
    const nth = syncs.filter((one) => one.node === node && one.at > fromS).indexOf(sync) + 1
    const point = toPoint('kind of sync', place, fromS, sync.at, { targets: [node], call: 'fsync', nth })
    if (!points.has(place)) points.set(place, { ...point, label })
  }
  return [...points.values()]
}

/** A program with its data in files, or in an embedded database, sends no request between its check and its write. */
const listHeldFileChanges = (run: RecordedRun) =>
  listFileChanges(run).map(({ row, place, at, plan }) => ({
    ...toPoint('changed file', place, run.fromS, at, plan),
    family: row,
    label: { row },
  }))

const schema = z.strictObject(breakpointPlanFields)

export default defineNodeFault({
  summary: 'holds the thread that makes a node’s n-th system call',
  schema,
  needs: ['volume', 'breakpoint'],
  onlyDelays: true,
  effects: { atSystemCall: true },
  acts: 'node',
  evidence: 'the supervisor’s count of the calls, and the ID of the held thread',
  plan(topology, random, nth) {
    const targets = planTargets(topology, random, nth, 'minority')
    const call = random.pick(['any', 'any', 'write', 'fsync', 'send'] as const)
    return { targets, call, nth: random.int(1, call === 'any' ? 50 : 5) }
  },
  listPoints: (run) => [...listHeldSyncs(run), ...listHeldFileChanges(run)],
  async inject(cluster, nodes, { call, nth }) {
    await cluster.breakpoints.set(nodes, { action: 'hold', call, nth })
    return { targets: nodes, call, nth }
  },
  observe: awaitBreakpoints,
  remark: findBreakpointWarning,
  firesLater: true,
  heal: (cluster) => cluster.breakpoints.clear(['hold']),
  healed: (cluster, injection) => checkBreakpoints(cluster, injection, false),
})
