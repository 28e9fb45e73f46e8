/** The faults that act at one chosen request between two nodes. */
import { z } from 'zod'
import {
  CLIENTS,
  defineFault,
  type Fault,
  type FaultFamily,
  listEndpoints,
  type RequestTrap,
} from '../../../harness/index.ts'
import cut from './cut.ts'
import error from './error.ts'
import kill from './kill.ts'
import { delayLookup, failLookup } from './lookup.ts'
import {
  DELAYS_S,
  describeHit,
  type Hit,
  listDistinctRequests,
  planRequestOfNode,
  type RequestPlan,
  repeatableFields,
  requestSchema,
  sharedRequestFaultFields,
  trapRequest,
} from './requests.ts'
import silence from './silence.ts'
import slice from './slice.ts'
import stop from './stop.ts'

/** Defines a fault that only sets a trap. `say` describes its effect on a request. */
const defineTrap = (
  how: Pick<RequestTrap, 'part' | 'action'>,
  say: (request: string) => string,
  fields: Required<Pick<Fault<RequestPlan>, 'summary' | 'listPoints'>>,
) => {
  const owner = fields.summary
  const afterwards = how.action === 'hold' ? `the ${how.part} goes on` : 'new connections were never blocked'
  return defineFault<RequestPlan, Hit, 'requests'>({
    ...sharedRequestFaultFields,
    ...fields,
    schema: how.action === 'hold' ? requestSchema : z.strictObject(repeatableFields),
    needs: ['requests'],
    ...(how.action === 'hold' && { onlyDelays: true }),
    inject: (cluster, plan) => trapRequest(cluster, owner, plan, how),
    observe: async (_, { done }) => describeHit(done, say),
    heal: (cluster) => cluster.requests.release(owner),
    healed: async () => ({ held: true, summary: afterwards }),
  })
}

/** The sender gets an error, and the receiver has done nothing. */
const lose = defineTrap({ part: 'request', action: 'lose' }, (request) => `lost ${request}`, {
  summary: 'drops the request and resets its connection',
  listPoints: (run) =>
    listDistinctRequests(run, 'request').flatMap(({ from, toPoint, toRepeatedPoint }) =>
      from === CLIENTS ? [toPoint('lost', 2, 0)] : [toPoint('lost', 0.15, 0), toRepeatedPoint('lost many times', 0.5)],
    ),
})

/**
 * The sender gets an error, although the receiver has done the work. This finds code that takes an error for proof that
 * nothing has happened, and retries that are not idempotent.
 */
const loseAnswer = defineTrap({ part: 'answer', action: 'lose' }, (request) => `lost the answer to ${request}`, {
  summary: 'drops the answer and resets its connection',
  listPoints: (run) =>
    listDistinctRequests(run, 'answer').map(({ toPoint, isRead }) => ({
      ...toPoint('with a lost answer', 0, 0),
      isBasic: !isRead,
    })),
})

/** The connection ends in an orderly way, so only the protocol tells the sender that something is missing. */
const cutAnswer = defineTrap(
  { part: 'answer', action: (packet) => ({ forward: packet.subarray(0, findMiddle(packet)), ending: 'close' }) },
  (request) => `cut the answer to ${request}`,
  {
    summary: 'delivers half of the answer and closes its connection',
    listPoints: (run) =>
      listDistinctRequests(run, 'answer')
        .filter(({ from }) => from !== CLIENTS)
        .map(({ toPoint, protocol }) => toPoint('answered in part', protocol === 'http' ? 0.4 : 1, 0)),
  },
)

/** An answer of HTTP is cut in its body, if that has begun. @throws if no client could notice the cut */
const findMiddle = (packet: Buffer): number => {
  const [head] = /^HTTP\/1.*?\r\n\r\n/s.exec(packet.toString('latin1')) ?? []
  if (head === undefined) return packet.length >> 1
  if (!/^(content-length: *[1-9]|transfer-encoding:)/im.test(head))
    throw new Error('the answer has no body of a known length')
  return (head.length + packet.length) >> 1
}

/**
 * Other connections go on, so other work overtakes the request. It still arrives if its sender has given up meanwhile,
 * and may then undo newer work.
 */
const delay = defineTrap({ part: 'request', action: 'hold' }, (request) => `held ${request}`, {
  summary: 'holds the request until the episode ends',
  listPoints: (run) =>
    listDistinctRequests(run, 'request').flatMap(({ from, toPoint, isRead, isHarmless }) =>
      from === CLIENTS
        ? [toPoint('delayed past a timeout', 2, DELAYS_S.usual)]
        : [
            // A rival that overtakes a read mostly does the same as one that comes while the answer before it is held.
            // But a call may send several reads at once, so these orders only come later.
            { ...toPoint('delayed', 0.7, DELAYS_S.brief, isHarmless ? 3 : 0.3), isBasic: !isRead },
            toPoint('delayed past a timeout', 0.25, DELAYS_S.usual),
          ],
    ),
})

/** The sender acts on outdated knowledge: a value that has changed, or a lease that has expired. */
const delayAnswer = defineTrap({ part: 'answer', action: 'hold' }, (request) => `held the answer to ${request}`, {
  summary: 'holds the answer until the episode ends',
  listPoints: (run) =>
    listDistinctRequests(run, 'answer')
      .filter(({ from }) => from !== CLIENTS)
      .flatMap(({ toPoint }) => [
        toPoint('answered after a timeout', 0.5, DELAYS_S.usual, 0.1),
        toPoint('answered after a long lease', 2, DELAYS_S.long),
      ]),
})

const HANG_UP = 'hang-up'

/** Many servers cancel the handler of a call where it stands, between two steps that belong together. */
const hangUp = defineFault<RequestPlan, Hit, 'requests' | 'reset'>({
  summary: 'resets the clients’ connections while a node waits for the answer',
  schema: requestSchema,
  ...sharedRequestFaultFields,
  needs: ['requests', 'reset'],
  listPoints: (run) =>
    listDistinctRequests(run, 'request')
      .filter(({ from }) => from !== CLIENTS)
      .filter(({ actsAt }) => run.calls.some(({ at, endS }) => at < actsAt && actsAt < endS))
      .map(({ toPoint }) => toPoint('with a client that hangs up', 0.35, 0)),
  async inject(cluster, plan) {
    const injection = await trapRequest(cluster, HANG_UP, plan, { part: 'request', action: 'pass' })
    const links = listEndpoints(cluster).map(({ name }) => ({ from: CLIENTS, to: name }))
    if (injection.done.hit !== null && (await cluster.traffic.reset(links)).length === 0)
      throw new Error('the clients had no open connection')
    return injection
  },
  observe: async (_, { done }) => describeHit(done, (request) => `the clients hung up at ${request}`),
  heal: (cluster) => cluster.requests.release(HANG_UP),
  healed: async () => ({ held: true, summary: 'new connections were never blocked' }),
})

export default {
  summary: 'acts at one chosen request; only on virtual time',
  kinds: {
    'cut-answer': { ...cutAnswer, plan: planRequestOfNode },
    cut,
    'delay-answer': delayAnswer,
    'delay-lookup': delayLookup,
    delay,
    error,
    'fail-lookup': failLookup,
    'hang-up': hangUp,
    kill,
    'lose-answer': loseAnswer,
    lose,
    silence,
    slice,
    stop,
  },
} satisfies FaultFamily
