/**
 * Kills a node at one chosen request: the sender just after it has sent the request, or the receiver just before its answer
 * leaves. Either way the request takes effect, and its sender never learns of that. This finds two steps that belong together.
 */
import { z } from 'zod'
import { defineFault } from '../harness/index.ts'
import { checkProcessesGone, checkProcessesRunning, startNodes } from './shared/nodes.ts'
import {
  describeHit,
  type Hit,
  listDistinctRequests,
  requestFields,
  sharedRequestFaultFields,
  trapRequest,
} from './shared/requests.ts'

const NAME = 'kill-at-request'
const DOWN_S = 0.2

const schema = z.strictObject({ ...requestFields, victim: z.enum(['sender', 'receiver']) })

export default defineFault<z.infer<typeof schema>, Hit, 'requests' | 'processes'>({
  summary: 'kills the sender or the receiver of one chosen request (only --backend lockstep)',
  schema,
  ...sharedRequestFaultFields,
  needs: ['requests', 'processes'],
  evidence: 'the supervisor names the request; the process is gone; after healing, a new one runs',
  plan: (topology, random) => ({
    ...sharedRequestFaultFields.plan(topology, random),
    victim: random.pick(['sender', 'receiver'] as const),
  }),
  listPoints(run) {
    const isNode = (name: string) => run.topology.members.some((member) => member.name === name)
    const senders = listDistinctRequests(run, 'request')
      .filter(({ from }) => isNode(from))
      .map(({ toPoint }) => ['sender', toPoint('with a kill of the sender', 0.3, DOWN_S)] as const)
    const receivers = listDistinctRequests(run, 'answer')
      .filter(({ to }) => isNode(to))
      .map(
        ({ toPoint }) => ['receiver', toPoint('with a kill of the receiver', 2, DOWN_S)] as const,
      )
    return [...senders, ...receivers].map(([victim, { next: _, ...point }]) => ({
      ...point,
      plan: { ...point.plan, victim },
    }))
  },
  async inject(cluster, plan) {
    const isSender = plan.victim === 'sender'
    const how = isSender
      ? ({ part: 'request', action: 'pass' } as const)
      : ({ part: 'answer', action: 'lose' } as const)
    const { done } = await trapRequest(cluster, NAME, plan, how)
    const victim = isSender ? done.hit?.from : done.hit?.to
    const targets = cluster.nodes.flatMap(({ name }) => (name === victim ? name : []))
    if (victim !== undefined && targets.length === 0)
      throw new Error(`the ${plan.victim} is ${victim}, which faults cannot kill`)
    await cluster.processes.kill(targets)
    return { targets, done }
  },
  async observe(cluster, injection) {
    const hit = describeHit(
      injection.done,
      (request) => `killed ${injection.targets} at ${request}`,
    )
    return { ...hit, held: hit.held && (await checkProcessesGone(cluster, injection)).held }
  },
  async heal(cluster) {
    await cluster.requests.release(NAME)
    await startNodes(cluster)
  },
  healed: checkProcessesRunning,
})
