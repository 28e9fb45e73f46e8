/**
 * Holds one thread of some nodes just before a system call, while their other threads go on. A page fault or an
 * overloaded host can do that. Code that checks a condition and then acts on it, without a lock, now acts on an
 * outdated check.
 */
import { z } from 'zod'
import { type FaultPoint, maskIds, planTargets, type RecordedRun } from '../../../harness/index.ts'
import { groupBy } from '../../shared/crash-states.ts'
import { defineNodeFault } from '../../shared/nodes.ts'
import { awaitBreakpoints, breakpointPlanFields, checkBreakpoints, findBreakpointWarning } from './breakpoints.ts'

/** A sync belongs to the last request to its node, if that came this recently; s. */
const RESPONSE_S = 0.01
const HOLD_S = 1
/** Calls of one kind on one file that are closer than this belong together, s. */
const BURST_S = 0.001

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

/** How often one way to change one kind of file is held in a run. */
const MAX_REPEATS = 8
const ACTIONS = { name: 'creating, renaming or removing', write: 'writing', lock: 'locking' } as const

/**
 * Lists the changes and locks of files. A program that keeps its data in files, or in an embedded database, sends no
 * request between its check and its write. The first change of a file may come before the check, so later ones count
 * too. But a rival can only overtake a thread outside its locks, and one write is as good a place as the next.
 */
const listHeldFileChanges = ({ events, calls, fromS, untilS }: RecordedRun) => {
  const points: FaultPoint<Plan>[] = []
  const repeats = new Map<string, number>()
  const changes = events.filter((event) => event.type === 'file-change').filter(({ at }) => at > fromS && at < untilS)
  for (const [node, own] of groupBy(changes, (change) => change.node))
    for (const [index, { action, file, at }] of own.entries()) {
      const before = own[index - 1]
      const continues =
        before?.file === file && before.action === action && action !== 'name' && at - before.at < BURST_S
      if (action === 'unlock' || continues) continue
      // Work in the background may change the same files, and must not take the places of a call.
      const when = calls.some(({ endS }) => at <= endS) ? '' : ' in the background'
      const row = `${node}: ${ACTIONS[action]} ${maskIds(file)}${when}`
      const count = (repeats.get(row) ?? 0) + 1
      repeats.set(row, count)
      const plan: Plan = { targets: [node], call: 'file-change', nth: index + 1 }
      if (count <= MAX_REPEATS)
        points.push({ ...toPoint('changed file', `${row} ${count}`, fromS, at, plan), family: row, label: { row } })
    }
  return points
}

const schema = z.strictObject(breakpointPlanFields)

export default defineNodeFault({
  summary: 'holds the thread that makes a node’s n-th system call',
  schema,
  needs: ['volume', 'breakpoint'],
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
