/**
 * Sends SIGTERM to a node that waits for one chosen request, as a deployment does. If the node exits without waiting,
 * the request is lost with it. This finds a shutdown that drops or acknowledges work which is half done.
 */
import { defineFault } from '../../../harness/index.ts'
import { checkProcessesGone, checkProcessesRunning, startNodes } from '../../shared/nodes.ts'
import {
  describeHit,
  type Hit,
  listDistinctRequests,
  planRequestOfNode,
  type RequestPlan,
  requestSchema,
  sharedRequestFaultFields,
  trapRequest,
} from './requests.ts'

const NAME = 'request:stop'
/** Long enough for a process to exit, and shorter than usual timeouts. */
const HELD_MS = 300
/** That of container engines. */
const GRACE_MS = 10_000

export default defineFault<RequestPlan, Hit, 'requests' | 'processes' | 'reset'>({
  summary: 'stops the sender gracefully (SIGTERM) while it waits for the answer',
  schema: requestSchema,
  ...sharedRequestFaultFields,
  needs: ['requests', 'processes', 'reset'],
  evidence: 'the supervisor names the request; the process is gone; after healing, a new one runs',
  plan: planRequestOfNode,
  listPoints: (run) =>
    listDistinctRequests(run, 'request')
      .filter(({ from }) => run.topology.members.some(({ name }) => name === from))
      .map(({ toPoint }) => toPoint('with a SIGTERM to the sender', 0.4, HELD_MS / 1000)),
  async inject(cluster, plan) {
    const { done } = await trapRequest(cluster, NAME, plan, { part: 'request', action: 'hold' })
    if (done.hit === null) return { targets: [], done }
    const { from } = done.hit
    if (!cluster.nodes.some(({ name }) => name === from))
      throw new Error(`the sender is ${from}, which faults cannot stop`)
    const ending = cluster.processes.terminate([from], GRACE_MS)
    const hasExited = await Promise.race([ending.then(() => true), cluster.sleep(HELD_MS)])
    if (hasExited) await cluster.traffic.reset([done.hit])
    else await cluster.requests.release(NAME)
    await ending
    return { targets: [from], done }
  },
  async observe(cluster, injection) {
    const hit = describeHit(injection.done, (request) => `sent SIGTERM to ${injection.targets} at ${request}`)
    return { ...hit, held: hit.held && (await checkProcessesGone(cluster, injection)).held }
  },
  async heal(cluster) {
    await cluster.requests.release(NAME)
    await startNodes(cluster)
  },
  healed: checkProcessesRunning,
})
