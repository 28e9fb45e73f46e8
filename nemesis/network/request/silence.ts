/**
 * Never answers one chosen request. The connection is half open, as after a failure of the receiver's machine: the
 * sender gets a reset only if it sends again, or has a keepalive. This finds a call without a timeout.
 */
import { CLIENTS, defineFault } from '../../../harness/index.ts'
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

const NAME = 'request:silence'
/** Longer than the default timeouts of HTTP clients that have one, such as the five minutes of `fetch` in Node. */
const PATIENCE_MS = 6 * 60_000
const POLL_MS = 250

export default defineFault<RequestPlan, Hit & { readonly waitedMs: number }, 'requests'>({
  summary: 'drops the answer, and leaves the sender waiting for ever',
  schema: requestSchema,
  ...sharedRequestFaultFields,
  needs: ['requests'],
  plan: planRequestOfNode,
  deadlineMs: () => 2 * PATIENCE_MS,
  // Almost no driver of a database has a timeout by default, so a hunt tries other protocols only on request.
  listPoints: (run) =>
    listDistinctRequests(run, 'answer')
      .filter(({ from, protocol }) => from !== CLIENTS && (protocol?.startsWith('http') || run.isNamed))
      .map(({ toPoint }) => toPoint('never answered', 0.5, 0)),
  async inject(cluster, plan) {
    const { targets, done } = await trapRequest(cluster, NAME, plan, {
      part: 'answer',
      action: () => ({ ending: 'silence' }),
    })
    // The time to recover must not begin while a timeout of the sender is still running.
    let waitedMs = 0
    for (
      ;
      done.hit && waitedMs < PATIENCE_MS && (await cluster.requests.waitsInSilence(done.hit.from));
      waitedMs += POLL_MS
    )
      await cluster.sleep(POLL_MS)
    return { targets, done: { ...done, waitedMs } }
  },
  async observe(_, { done }) {
    const end = `${done.waitedMs < PATIENCE_MS ? 'stopped' : 'was still'} waiting after ${done.waitedMs / 1000} s`
    return describeHit(done, (request) => `never answered ${request}; the sender ${end}`)
  },
  heal: (cluster) => cluster.requests.release(NAME),
  healed: async () => ({ held: true, summary: 'new connections were never blocked' }),
})
