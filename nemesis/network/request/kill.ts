/**
 * Kills a node at one chosen request: the sender just after it has sent the request, or the receiver just before its
 * answer leaves. Either way the request takes effect, and its sender never learns of that. This finds two steps that
 * belong together.
 *
 * With `heldMs`, the request never arrives, and the victim dies that much later. This finds a node that acknowledges a
 * write before it has the answer, or that keeps the only copy in its memory meanwhile.
 */
import { z } from 'zod'
import { defineFault, type FaultPoint, type RequestTrap } from '../../../harness/index.ts'
import { checkProcessesGone, checkProcessesRunning, startNodes } from '../../shared/nodes.ts'
import {
  describeHit,
  type Hit,
  listDistinctRequests,
  type RequestPlan,
  requestFields,
  sharedRequestFaultFields,
  trapRequest,
} from './requests.ts'

const NAME = 'request:kill'
const DOWN_S = 0.2

/** Long enough for a node to answer its client, and shorter than usual timeouts. */
const HELD_MS = 100

const schema = z.strictObject({
  ...requestFields,
  victim: z.enum(['sender', 'receiver']),
  heldMs: z.number().positive().max(60_000).exactOptional(),
})

type Plan = z.infer<typeof schema>

const chooseTrap = ({ victim, heldMs }: Plan): Pick<RequestTrap, 'part' | 'action'> => {
  if (heldMs !== undefined) return { part: 'request', action: 'hold' }
  return victim === 'sender' ? { part: 'request', action: 'pass' } : { part: 'answer', action: 'lose' }
}

export default defineFault<Plan, Hit, 'requests' | 'processes' | 'reset'>({
  summary: 'kills the sender or the receiver of the request',
  schema,
  ...sharedRequestFaultFields,
  needs: ['requests', 'processes', 'reset'],
  evidence: 'the supervisor names the request; the process is gone; after healing, a new one runs',
  plan: (topology, random) => ({
    ...sharedRequestFaultFields.plan(topology, random),
    victim: random.pick(['sender', 'receiver'] as const),
  }),
  listPoints(run) {
    const isNode = (name: string) => run.topology.members.some((member) => member.name === name)
    const senders = listDistinctRequests(run, 'request').filter(({ from }) => isNode(from))
    const receivers = listDistinctRequests(run, 'answer').filter(({ to }) => isNode(to))
    const plan = (point: FaultPoint<RequestPlan>, how: Omit<Plan, 'nth'>) => ({
      ...point,
      plan: { ...point.plan, ...how },
    })
    return [
      ...senders.flatMap(({ toPoint, isRead, isHarmless }) => {
        const sent = plan(toPoint('with a kill of the sender', 0.3, DOWN_S), { victim: 'sender' })
        const lost = toPoint('lost with its sender', 0.6, DOWN_S + HELD_MS / 1000)
        // It does not matter whether a read arrives, so one kill is enough there.
        return [
          ...(isHarmless ? [] : [{ ...sent, isBasic: !isRead }]),
          plan(lost, { victim: 'sender', heldMs: HELD_MS }),
        ]
      }),
      ...receivers.map(({ toPoint }) =>
        plan(toPoint('with a kill of the receiver', 2, DOWN_S), { victim: 'receiver' }),
      ),
    ]
  },
  async inject(cluster, plan) {
    const isSender = plan.victim === 'sender'
    const { done } = await trapRequest(cluster, NAME, plan, chooseTrap(plan))
    const victim = isSender ? done.hit?.from : done.hit?.to
    const targets = cluster.nodes.flatMap(({ name }) => (name === victim ? name : []))
    if (victim !== undefined && targets.length === 0)
      throw new Error(`the ${plan.victim} is ${victim}, which faults cannot kill`)
    const isHeld = plan.heldMs !== undefined && done.hit !== null
    if (isHeld) await cluster.sleep(plan.heldMs!)
    await cluster.processes.kill(targets)
    // The held request would otherwise arrive when the fault is healed.
    if (isHeld) await cluster.traffic.reset([done.hit!])
    return { targets, done }
  },
  async observe(cluster, injection) {
    const hit = describeHit(injection.done, (request) => `killed ${injection.targets} at ${request}`)
    return { ...hit, held: hit.held && (await checkProcessesGone(cluster, injection)).held }
  },
  async heal(cluster) {
    await cluster.requests.release(NAME)
    await startNodes(cluster)
  },
  healed: checkProcessesRunning,
})
