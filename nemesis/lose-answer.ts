/**
 * Drops the answer to one chosen request and resets its connection. The sender gets an error, although the receiver has done the
 * work. This finds code that takes an error for proof that nothing has happened, and retries that are not idempotent.
 */
import { defineFault } from '../harness/index.ts'
import {
  describeHit,
  type Hit,
  listDistinctRequests,
  type RequestPlan,
  requestSchema,
  sharedRequestFaultFields,
  trapRequest,
} from './shared/requests.ts'

const NAME = 'lose-answer'

export default defineFault<RequestPlan, Hit, 'requests'>({
  summary:
    'drops the answer to one chosen request and resets its connection (only --backend lockstep)',
  schema: requestSchema,
  ...sharedRequestFaultFields,
  needs: ['requests'],
  listPoints: (run) =>
    listDistinctRequests(run, 'answer').map(({ toPoint }) => toPoint('answered in vain', 0, 0)),
  inject: (cluster, plan) => trapRequest(cluster, NAME, plan, { part: 'answer', action: 'lose' }),
  observe: async (_, { done }) => describeHit(done, (request) => `lost the answer to ${request}`),
  heal: (cluster) => cluster.requests.release(NAME),
  healed: async () => ({ held: true, summary: 'new connections were never blocked' }),
})
