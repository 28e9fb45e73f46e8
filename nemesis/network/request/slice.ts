/**
 * Delivers requests and answers in slices, or several in one read, until the episode ends. Nothing is lost, and TCP
 * may always do this. It finds code that takes one read for one message, or decodes each read by itself.
 *
 * A correct program never notices, so one episode acts on all messages at once.
 */
import { z } from 'zod'
import {
  CLIENTS,
  defineFault,
  type FaultPoint,
  type Link,
  listEndpoints,
  type RecordedRun,
  SLICINGS,
  type Slicing,
} from '../../../harness/index.ts'
import { listDistinctRequests, listEnds, requestFields, sharedRequestFaultFields } from './requests.ts'

const schema = z.strictObject({
  from: requestFields.from,
  to: requestFields.to,
  /** Where each message is divided. With `in-turn`, each kind of message gets all the other ways. */
  way: z.enum(SLICINGS).default('in-turn'),
  /** The messages are still sliced after the episode, but without delay. So the system must recover under slices. */
  afterwards: z.literal('slices-stay').exactOptional(),
})
type Plan = z.infer<typeof schema>

const WAYS: Readonly<Record<Slicing, readonly [text: string, rank: number]>> = {
  everywhere: ['in slices', 0.4],
  middle: ['split in the middle', 0.8],
  joined: ['joined with the next', 1],
  head: ['split behind the head', 1.2],
  letter: ['split within a letter', 1.4],
  'last-byte': ['split before the last byte', 1.6],
  'first-byte': ['split behind the first byte', 2],
  'in-turn': ['split and joined in turn', 0],
}
/** A program may fail at the first cut, and so hide what it does at the others. */
const SINGLE_WAYS = Object.keys(WAYS).filter((way) => way !== 'in-turn') as Slicing[]

/** With this many calls, most kinds of messages come often enough for all ways. */
const MANY_CALLS = 10
/** Sliced messages are slower, so an episode lasts this much longer than they took without it; s. */
const MARGIN_S = { least: 0.1, perRequest: 0.02 }

/** A join always delays. With turns, a call would sooner or later meet only those that it can bear. */
const findStayingWay = (way: Slicing): Slicing | undefined =>
  way === 'joined' ? undefined : way === 'in-turn' ? 'everywhere' : way

const listPoints = (run: RecordedRun): readonly FaultPoint<Plan>[] => {
  const { fromS, untilS } = run
  // An episode needs an end. And after another fault, the messages are mostly the same again.
  if (untilS === Infinity || run.events.some(({ type, at }) => type === 'trap' && at >= 0)) return []
  const requests = listDistinctRequests(run, 'request')
  const calls = run.calls.filter(({ at }) => at >= fromS && at < untilS)
  if (requests.length === 0 || calls.length === 0) return []
  const isBusy = calls.length >= MANY_CALLS
  const lastS = Math.max(calls.at(-1)!.endS, ...requests.map(({ actsAt }) => actsAt))
  const lengthS = lastS - fromS + MARGIN_S.least + (isBusy ? 0 : MARGIN_S.perRequest * requests.length)
  const place = isBusy ? 'the whole workload' : calls[0]!.f
  return (isBusy ? (['in-turn'] as const) : SINGLE_WAYS).map((way) => ({
    unit: 'kind of call',
    place,
    way: WAYS[way][0],
    label: { row: `the messages of ${place}` },
    rank: WAYS[way][1],
    isBasic: isBusy,
    at: fromS,
    for: Math.ceil(1e4 * lengthS) / 1e4,
    // An error is allowed during any fault. Only the end of the run shows that a call can never succeed.
    plan: { way, ...(isBusy && { afterwards: 'slices-stay' }) },
  }))
}

export default defineFault<Plan, Pick<Plan, 'way' | 'afterwards'>, 'requests'>({
  summary: 'delivers all messages in slices, or several in one read',
  schema,
  isOnlyIfNamed: true,
  acts: 'links',
  needs: ['requests'],
  evidence: 'the supervisor counts the messages that it has divided or joined',
  unknownNodes: (plan, topology) => sharedRequestFaultFields.unknownNodes({ ...plan, nth: 1 }, topology),
  plan: () => ({ way: 'in-turn' }),
  listPoints,
  // The turns shift when the minimizer removes a call, so it first looks for the one way, and then for the one link.
  narrow(plan, { healEvidence }) {
    if (plan.way === 'in-turn') return [...SINGLE_WAYS.slice(1), SINGLE_WAYS[0]!].map((way) => ({ ...plan, way }))
    const { links = [] } = (healEvidence.details ?? {}) as { links?: readonly Link[] }
    const { afterwards, ...brief } = plan
    return [
      ...(afterwards ? [brief] : []),
      ...(plan.way === 'everywhere' ? SINGLE_WAYS.slice(1).map((way) => ({ ...plan, way })) : []),
      ...(links.length > 1 ? links.map((link) => ({ ...plan, ...link })) : []),
    ]
  },
  async inject(cluster, { from, to, ...done }) {
    const { way, afterwards } = done
    const members = listEndpoints(cluster)
    const [senders, receivers] = [listEnds(from, members), listEnds(to, members)]
    const links = senders.flatMap((from) => receivers.flatMap((to) => (from === to ? [] : { from, to })))
    await cluster.requests.slice(links, way, afterwards && findStayingWay(way))
    const ends = new Set([...senders, ...receivers].filter((name) => name !== CLIENTS))
    return { targets: [...ends], done }
  },
  observe: async (_, { done }) => ({ held: true, summary: `messages arrive ${WAYS[done.way][0]}` }),
  firesLater: true,
  remark: async (cluster) =>
    (await cluster.requests.listSliced()).length > 0 ? undefined : 'no message that it could change was sent',
  heal: (cluster) => cluster.requests.stopSlicing(),
  healed: async (cluster, { done }) => ({
    held: true,
    summary: done.afterwards ? 'no message is delayed, but the slices stay' : 'messages arrive as they were sent',
    details: { links: await cluster.requests.listSliced() },
  }),
})
