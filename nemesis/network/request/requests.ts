/**
 * Shared code for the faults that act at one request between two nodes. Random faults almost never hit the one
 * statement that matters. So random runs do not draw these faults; the systematic search puts them at each distinct
 * request instead.
 */
import { z } from 'zod'
import {
  CLIENTS,
  type ClusterWith,
  type Evidence,
  expandNames,
  type FaultPoint,
  type Injection,
  listEndpoints,
  type Member,
  type Random,
  type RecordedRun,
  type RequestHit,
  type RequestTrap,
  type SentRequest,
  type Topology,
  unknownEndpoints,
} from '../../../harness/index.ts'

/** How long an injection waits for its request. */
export const WAIT_S = 5
/** How long it waits for each further one. */
const RETRY_S = 2
/** More than the usual size of a pool of connections. */
const MANY_TIMES = 12
/** An episode begins at most this long before its request. Episodes that begin together share more of their runs. */
export const LEAD_S = 2
/** A poll is another request when it finds work. But answers also vary for no reason, so only a few of them count. */
const MAX_ANSWERS = 3
/** Encrypted requests of one size may do different things. Those to outside hosts are few, so this many count. */
const MAX_ENCRYPTED = 8

/**
 * The last requests on a link come first, because a call has done little before its first ones. So the links also take
 * turns, and the one request to a payment provider does not wait for forty to a database.
 */
const RANK_PER_REQUEST = 0.01
const MAX_RANK_OF_ORDER = 0.3

const end = z.string().min(1).exactOptional()

export const requestFields = {
  /** The sender and the receiver: a node, a helper, a role, a service or `clients`. Default: any. */
  from: end,
  to: end,
  /** The first words of the request, without its numbers and IDs. Default: any. */
  request: z.string().max(220).exactOptional(),
  /** The fault acts at the n-th such request from the start of the episode. */
  nth: z.int().min(1).max(1_000_000).default(1),
}
export const repeatableFields = {
  ...requestFields,
  /** The fault also acts at the following such requests, until it has acted this often or none comes any more. */
  times: z.int().min(1).max(1000).exactOptional(),
}
export const requestSchema = z.strictObject(requestFields)
export type RequestPlan = z.infer<typeof requestSchema> & { readonly times?: number }

/** The request that the fault has hit, or null; and how often it has acted, if it was to act several times. */
export type Hit = { readonly hit: SentRequest | null; readonly times?: number }

export const listEnds = (name: string | undefined, members: readonly Member[]): readonly string[] =>
  name === undefined ? [...members.map((member) => member.name), CLIENTS] : expandNames([name], members)

/** Waits for the request of a plan, and acts on it or on its answer. */
export const trapRequest = async (
  cluster: ClusterWith<'requests'>,
  owner: string,
  { from, to, request: prefix = '', nth, times: wanted = 1 }: RequestPlan,
  how: Pick<RequestTrap, 'part' | 'action'>,
): Promise<Injection<Hit>> => {
  const members = listEndpoints(cluster)
  const trap = { from: listEnds(from, members), to: listEnds(to, members), prefix, nth, ...how }
  const hit = (await cluster.requests.trap(owner, trap, 1000 * WAIT_S)) ?? null
  // One node gets all the failures, because it is one node's pool or retries that run out.
  const trapNext = (sender: string) => cluster.requests.trap(owner, { ...trap, from: [sender], nth: 1 }, 1000 * RETRY_S)
  let times = 1
  while (hit !== null && times < wanted && (await trapNext(hit.from))) times++
  const ends = [hit?.from, hit?.to]
  return {
    targets: members.flatMap(({ name }) => (ends.includes(name) ? name : [])),
    done: { hit, ...(wanted > 1 && { times }) } satisfies RequestHit,
  }
}

/** The process of the clients answers for outside hosts. */
const nameReceiver = (to: string): string => (to === CLIENTS ? 'outside' : to)

/** @param say makes the sentence from a description of the request */
export const describeHit = ({ hit, times = 1 }: Hit, say: (request: string) => string): Evidence => {
  if (hit === null) return { held: false, summary: `no such request came within ${WAIT_S} s` }
  const request = `the request "${hit.name ?? hit.words}" from ${hit.from} to ${nameReceiver(hit.to)}`
  return { held: true, summary: say(times > 1 ? `${request}, ${times} times in a row` : request) }
}

export const sharedRequestFaultFields = {
  isOnlyIfNamed: true,
  effects: { atRequest: ({ request }: RequestPlan) => request || undefined },
  evidence: 'the supervisor names the request',
  unknownNodes: ({ from, to }: RequestPlan, topology: Topology): readonly string[] =>
    unknownEndpoints(
      [from, to].flatMap((name) => (name === undefined || name === CLIENTS ? [] : name)),
      topology,
    ),
  plan: (_: Topology, random: Random): RequestPlan => ({ nth: random.int(1, 20) }),
} as const

/** Spares the requests of schism's own clients, whose handling of odd answers is not under test. */
export const planRequestOfNode = ({ members }: Topology, random: Random): RequestPlan => ({
  from: random.pick(members).name,
  nth: random.int(1, 20),
})

/** A distinct request of a recorded run. */
export interface DistinctRequest extends SentRequest {
  readonly isRead?: boolean
  /** Whether it cannot matter if the request arrives. A `GET` should change nothing, but some do. */
  readonly isHarmless: boolean
  /** When it or its answer was sent, s. */
  readonly actsAt: number
  /**
   * Returns the point of an episode that acts there, and ends `lengthS` later. The ranks are those of the way to fail,
   * and the point adds that of its place.
   */
  toPoint(way: string, rank: number, lengthS: number, pairRank?: number): FaultPoint<RequestPlan>
  /** The same for a brief fault that also hits the next such requests. */
  toRepeatedPoint(way: string, rank: number): FaultPoint<RequestPlan>
}

/** Lists the first request of each kind. Nodes of one service or role count as one. */
export const listDistinctRequests = (
  { events, topology, fromS, untilS }: RecordedRun,
  part: RequestTrap['part'],
): readonly DistinctRequest[] => {
  const members = listEndpoints(topology)
  const groups = new Map(members.map(({ name, service, role }) => [name, service ?? role]))
  const answers = new Map(events.flatMap((one) => (one.type === 'answer' ? [[one.number, one]] : [])))
  // A job, such as a CronJob, is no end of a link, so a plan cannot name it.
  const isEnd = (name: string): boolean => name === CLIENTS || groups.has(name)
  const requests = events
    .flatMap((one) => (one.type === 'request' && one.at > fromS && one.at < untilS ? [one] : []))
    .filter(({ from, to }) => isEnd(from) && isEnd(to))
  const seen = new Map<string, Set<string>>()
  /** For each link, how many distinct requests it has. */
  const totals = new Map<string, number>()
  return requests.flatMap((request, index) => {
    const [from, to] = [request.from, request.to].map((name) => groups.get(name) ?? name) as [string, string]
    const answer = answers.get(request.number)
    const link = `${from} to ${to}`
    const kind = `${link}: ${request.words}`
    const places = seen.get(kind) ?? new Set()
    const [detail, max] = request.protocol === 'https' ? [places.size, MAX_ENCRYPTED] : [answer?.words, MAX_ANSWERS]
    const place = `${kind} -> ${detail ?? ''}`
    const actsAt = part === 'request' ? request.at : (answer?.at ?? Infinity)
    const at = fromS + LEAD_S * Math.floor((request.at - fromS) / LEAD_S)
    if (places.has(place) || places.size >= max || actsAt >= Math.min(untilS, at + WAIT_S)) return []
    seen.set(kind, places.add(place))
    const number = (totals.get(link) ?? 0) + 1
    totals.set(link, number)
    const [senders, receivers] = [listEnds(from, members), listEnds(to, members)]
    const isAlike = (other: typeof request): boolean =>
      senders.includes(other.from) && receivers.includes(other.to) && other.words.startsWith(request.words)
    const nth = 1 + requests.slice(0, index).filter((other) => other.at > at && isAlike(other)).length
    const plan = { from, to, request: request.words, nth }
    const findRank = (): number => Math.min(MAX_RANK_OF_ORDER, RANK_PER_REQUEST * (totals.get(link)! - number))
    const toPoint: DistinctRequest['toPoint'] = (way, rank, lengthS, pairRank) => ({
      unit: 'kind of request',
      place,
      // What came before the first request of a call belongs to another call.
      family: number === 1 ? kind.replace(/ after .*/, '') : kind,
      way,
      label: { row: `${from} → ${to}: ${request.name ?? request.words}` },
      rank: rank + findRank(),
      ...(pairRank !== undefined && { pairRank: pairRank + findRank() }),
      at,
      for: lengthS === 0 ? actsAt - at : Math.ceil(1e4 * (actsAt - at + lengthS)) / 1e4,
      plan,
      actsAt,
    })
    const toRepeatedPoint: DistinctRequest['toRepeatedPoint'] = (way, rank) => ({
      ...toPoint(way, rank, 0),
      plan: { ...plan, times: MANY_TIMES },
    })
    return [
      {
        ...request,
        isHarmless: request.isRead === true && request.protocol !== 'http',
        actsAt,
        toPoint,
        toRepeatedPoint,
      },
    ]
  })
}

/** Lengths of a delay, s: within the usual timeouts, past short timeouts and leases, and past the common 30 s. */
export const DELAYS_S = { brief: 1, usual: 6, long: 40 } as const
