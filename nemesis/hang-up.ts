/**
 * Resets the connections of the clients while a node waits for the answer to one chosen request. Many servers then cancel the
 * handler of the call where it stands, between two steps that belong together.
 */
import { CLIENTS, defineFault, listEndpoints } from '../harness/index.ts'
import {
  describeHit,
  type Hit,
  listDistinctRequests,
  type RequestPlan,
  requestSchema,
  sharedRequestFaultFields,
  trapRequest,
} from './shared/requests.ts'

const NAME = 'hang-up'

export default defineFault<RequestPlan, Hit, 'requests' | 'reset'>({
  summary:
    'resets the clients’ connections when a node sends one chosen request (only --backend lockstep)',
  schema: requestSchema,
  ...sharedRequestFaultFields,
  needs: ['requests', 'reset'],
  listPoints: (run) =>
    listDistinctRequests(run, 'request')
      .filter(({ from }) => from !== CLIENTS)
      .filter(({ actsAt }) => run.calls.some(({ at, endS }) => at < actsAt && actsAt < endS))
      .map(({ toPoint }) => toPoint('with a client that hangs up', 0.35, 0)),
  async inject(cluster, plan) {
    const injection = await trapRequest(cluster, NAME, plan, { part: 'request', action: 'pass' })
    const links = listEndpoints(cluster).map(({ name }) => ({ from: CLIENTS, to: name }))
    if (injection.done.hit !== null && (await cluster.traffic.reset(links)).length === 0)
      throw new Error('the clients had no open connection')
    return injection
  },
  observe: async (_, { done }) =>
    describeHit(done, (request) => `the clients hung up at ${request}`),
  heal: (cluster) => cluster.requests.release(NAME),
  healed: async () => ({ held: true, summary: 'new connections were never blocked' }),
})
