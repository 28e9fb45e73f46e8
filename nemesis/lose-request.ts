/** Drops one chosen request and resets its connection. The sender gets an error, and the receiver has done nothing. */
import { CLIENTS, defineFault } from '../harness/index.ts'
import {
  describeHit,
  type Hit,
  listDistinctRequests,
  type RequestPlan,
  requestSchema,
  sharedRequestFaultFields,
  trapRequest,
} from './shared/requests.ts'

const NAME = 'lose-request'

export default defineFault<RequestPlan, Hit, 'requests'>({
  summary: 'drops one chosen request and resets its connection (only --backend lockstep)',
  schema: requestSchema,
  ...sharedRequestFaultFields,
  needs: ['requests'],
  listPoints: (run) =>
    listDistinctRequests(run, 'request').map(({ from, toPoint }) =>
      toPoint('lost', from === CLIENTS ? 2 : 0.15, 0),
    ),
  inject: (cluster, plan) => trapRequest(cluster, NAME, plan, { part: 'request', action: 'lose' }),
  observe: async (_, { done }) => describeHit(done, (request) => `lost ${request}`),
  heal: (cluster) => cluster.requests.release(NAME),
  healed: async () => ({ held: true, summary: 'new connections were never blocked' }),
})
