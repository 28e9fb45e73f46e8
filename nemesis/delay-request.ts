/**
 * Holds one chosen request until the episode ends. Other connections go on, so other work overtakes it. The request still arrives
 * if its sender has given up meanwhile, and may then undo newer work.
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

const NAME = 'delay-request'

export default defineFault<RequestPlan, Hit, 'requests'>({
  summary: 'holds one chosen request until the episode ends (only --backend lockstep)',
  schema: requestSchema,
  ...sharedRequestFaultFields,
  needs: ['requests'],
  listPoints: (run) =>
    listDistinctRequests(run, 'request').flatMap(({ from, toPoint }) =>
      from === CLIENTS
        ? [toPoint('delayed past a timeout', 2, DELAYS_S.usual)]
        : [
            toPoint('delayed', 0.7, DELAYS_S.brief, 0.3),
            toPoint('delayed past a timeout', 0.25, DELAYS_S.usual),
          ],
    ),
  inject: (cluster, plan) => trapRequest(cluster, NAME, plan, { part: 'request', action: 'hold' }),
  observe: async (_, { done }) => describeHit(done, (request) => `held ${request}`),
  heal: (cluster) => cluster.requests.release(NAME),
  healed: async () => ({ held: true, summary: 'the request goes on' }),
})
