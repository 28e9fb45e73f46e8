/**
 * Kills nodes just before their n-th write, fsync or send. `kill` almost always hits a node while it is idle. This
 * fault hits it between two steps that belong together: two writes, a write and its sync, or a sync and the reply.
 */
import { z } from 'zod'
import {
  type ClusterWith,
  type Evidence,
  type PowerLosses,
  planTargets,
  type RecordedRun,
} from '../../../harness/index.ts'
import { listSyncCrashPoints } from '../../shared/crash-points.ts'
import { crashState, describeLoss, rejectUnknownNodes } from '../../shared/crash-states.ts'
import { checkProcessesRunning, defineNodeFault, startNodes } from '../../shared/nodes.ts'
import {
  awaitBreakpoints,
  type BreakpointInjection,
  breakpointPlanFields,
  checkBreakpoints,
  findBreakpointWarning,
} from './breakpoints.ts'
import { listFileChanges } from './file-changes.ts'

const DOWN_S = 0.1

/** A program that never syncs has no crash states, but a kill can still come between two of its changes. */
const listKills = (run: RecordedRun) =>
  listFileChanges(run)
    .filter(({ action }) => action === 'name' || action === 'write')
    .map(({ row, place, at, plan }) => ({
      unit: 'changed file',
      place,
      family: row,
      way: 'with a kill',
      label: { row },
      rank: 0.3,
      at: run.fromS,
      for: at - run.fromS + DOWN_S,
      actsAt: at,
      plan,
    }))

/** A plan with `keeps` means one exact state, so it has an effect only once the power has failed. */
const describePowerFailure = async (
  { breakpoints }: ClusterWith<'breakpoints'>,
  { targets, done: { call, nth, caller } }: BreakpointInjection,
): Promise<Evidence | undefined> => {
  const states = await Promise.all(targets.map(async (node) => ({ node, ...(await breakpoints.read(node)) })))
  const hit = states.filter(({ thread }) => thread !== undefined)
  const first = hit.find(({ node }) => node === caller) ?? hit[0]
  if (first === undefined) return undefined
  const when =
    call === 'sync-end'
      ? `during sync ${nth} of ${first.node} (${first.file ?? 'its data folder'})`
      : `before ${call === 'any' ? 'call' : call} ${nth} of ${first.node}`
  const losses = hit.map(({ node, changes }) => describeLoss(node, changes))
  const details = {
    losses: hit.map(({ node, changes = [] }) => ({ node, changes: changes.map((one) => ({ ...one })) })),
  } satisfies PowerLosses
  return { held: true, summary: [`the power failed ${when}`, ...losses].join('; '), details }
}

export default defineNodeFault({
  summary: 'kills nodes just before their n-th write, fsync or send',
  schema: z.strictObject({
    ...breakpointPlanFields,
    call: z.enum([...breakpointPlanFields.call.options, 'sync-end']),
    /** Only this node's calls count, and all targets crash together with it. */
    caller: z.string().min(1).exactOptional(),
    /** Also drops the node's unsynced writes, as `lose-unsynced` does. */
    losesUnsynced: z.literal(true).exactOptional(),
    /** The unsynced changes that survive on each node. Default: the seed decides. */
    keeps: crashState.exactOptional(),
    /**
     * If another episode of this fault ends when this one begins, the breakpoint is set before its nodes start again.
     */
    duringRecovery: z.literal(true).exactOptional(),
  }),
  refuses: (plan, topology) =>
    plan.keeps !== undefined && !plan.losesUnsynced
      ? 'found "keeps" without a power failure: expected "losesUnsynced": true'
      : rejectUnknownNodes(plan, topology),
  needs: ['processes', 'volume', 'breakpoint'],
  harm: 'tears-data',
  effects: {
    powerFailure: ({ keeps, losesUnsynced }) => (keeps ? 'certain' : losesUnsynced && 'possible'),
    failsNoCall: true,
    atSystemCall: true,
  },
  acts: 'node',
  weight: 4,
  evidence: 'the supervisor’s count of the calls; after healing, the node runs',
  plan: (topology, random, nth) => ({
    targets: planTargets(topology, random, nth, 'all'),
    call: random.pick(['write', 'fsync', 'send'] as const),
    nth: random.int(1, random.pick([3, 3, 20])),
    ...(random.int(0, 1) === 1 && { losesUnsynced: true as const }),
  }),
  listPoints: (run) => [...(run.keepsPower ? [] : listSyncCrashPoints(run)), ...listKills(run)],
  replacesFor: ({ duringRecovery }) => duringRecovery === true,
  choose: async (_, wanted, { caller }) =>
    caller === undefined || wanted.includes(caller) ? wanted : [...wanted, caller],
  async inject(cluster, nodes, { targets: _, losesUnsynced, duringRecovery, ...place }) {
    const action = losesUnsynced ? 'power-failure' : 'crash'
    if (duringRecovery) await cluster.breakpoints.clear(['crash', 'power-failure'])
    await cluster.breakpoints.set(nodes, { action, ...place })
    // The start of a program ends only when the program is ready, and the crash may come first.
    if (duringRecovery) await Promise.race([startNodes(cluster), cluster.sleep(1)])
    return { targets: nodes, action, ...place }
  },
  async observe(cluster, injection) {
    const armed = await awaitBreakpoints(cluster, injection)
    if (injection.done.keeps === undefined) return armed
    return (await describePowerFailure(cluster, injection)) ?? { ...armed, held: false }
  },
  remark: findBreakpointWarning,
  firesLater: true,
  async heal(cluster) {
    await cluster.breakpoints.clear(['crash', 'power-failure'])
    await startNodes(cluster)
  },
  async healed(cluster, injection) {
    const removed = await checkBreakpoints(cluster, injection, false)
    const running = await checkProcessesRunning(cluster, injection)
    return { held: removed.held && running.held, summary: `${removed.summary}; ${running.summary}` }
  },
})
