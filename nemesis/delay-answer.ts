/**
 * Holds the answer to one chosen request until the episode ends. The sender then acts on outdated knowledge: a value that has
 * changed, or a lease that has expired.
 */
import { CLIENTS, defineFault } from '../harness/index.ts'
import {
  DELAYS_S,
  describeHit,
  type Hit,
  listDistinctRequests,
  type RequestPlan,
  requestSchema,
  sharedRequestFaultFields,
  trapRequest,
} from './shared/requests.ts'

const NAME = 'delay-answer'

export default defineFault<RequestPlan, Hit, 'requests'>({
  summary:
    'holds the answer to one chosen request until the episode ends (only --backend lockstep)',
  schema: requestSchema,
  ...sharedRequestFaultFields,
  needs: ['requests'],
  listPoints: (run) =>
    listDistinctRequests(run, 'answer').flatMap(({ from, toPoint }) =>
      from === CLIENTS
        ? []
        : [
            toPoint('answered after a timeout', 0.5, DELAYS_S.usual, 0.1),
            toPoint('answered after a long lease', 2, DELAYS_S.long),
          ],
    ),
  inject: (cluster, plan) => trapRequest(cluster, NAME, plan, { part: 'answer', action: 'hold' }),
  observe: async (_, { done }) => describeHit(done, (request) => `held the answer to ${request}`),
  heal: (cluster) => cluster.requests.release(NAME),
  healed: async () => ({ held: true, summary: 'the answer goes on' }),
})
