/**
 * The sender leaves within one chosen request, so the receiver gets only its start. This finds a receiver that acts on
 * half a message, and one that keeps a lock, a slot or a file for a sender that is gone.
 */
import { z } from 'zod'
import { CLIENTS, type CutMessage, type Departure, defineFault, MESSAGE_PLACES } from '../../../harness/index.ts'
import {
  type DistinctRequest,
  describeHit,
  type Hit,
  listDistinctRequests,
  requestFields,
  sharedRequestFaultFields,
  trapRequest,
} from './requests.ts'

const NAME = 'request:cut'
/** Long enough for a receiver to begin its work and to wait for more, and shorter than usual timeouts. */
const PAUSE_MS = 500
/** An episode lasts this much longer than its pause, s. */
const MARGIN_S = 0.005

const schema = z.strictObject({
  ...requestFields,
  /** Where the request ends. If it has no such place, only its last byte is missing. */
  place: z.enum(MESSAGE_PLACES).default('middle'),
  by: z.enum(['close', 'reset']).default('close'),
  /** The time between the last byte and the end of the connection. */
  pauseMs: z.number().min(0).max(60_000).default(0),
})
type Plan = z.infer<typeof schema>

const PLACES: Readonly<Record<Departure['place'], string>> = {
  'first-byte': 'behind its first byte',
  head: 'behind its head',
  middle: 'in its middle',
  letter: 'within a letter',
  'last-byte': 'before its last byte',
}

/** The first four have each place. With the others, each place meets both endings and both timings. */
const WAYS: readonly (Departure & { readonly rank: number })[] = [
  { place: 'middle', by: 'close', pauseMs: 0, rank: 0.3 },
  { place: 'head', by: 'reset', pauseMs: 0, rank: 0.9 },
  { place: 'last-byte', by: 'close', pauseMs: PAUSE_MS, rank: 1.2 },
  { place: 'first-byte', by: 'reset', pauseMs: PAUSE_MS, rank: 2 },
  { place: 'middle', by: 'reset', pauseMs: PAUSE_MS, rank: 0.5 },
  { place: 'middle', by: 'close', pauseMs: PAUSE_MS, rank: 1 },
  { place: 'middle', by: 'reset', pauseMs: 0, rank: 1.4 },
  { place: 'head', by: 'close', pauseMs: PAUSE_MS, rank: 1.6 },
  { place: 'last-byte', by: 'reset', pauseMs: 0, rank: 2 },
  { place: 'first-byte', by: 'close', pauseMs: 0, rank: 2 },
]

/** Handlers of HTTP begin before their body is there. PostgreSQL and schism's outside hosts wait for all of it. */
const countWays = ({ to, protocol, isRead }: DistinctRequest): number => {
  if (to === CLIENTS) return 0
  if (isRead || protocol === 'postgres') return 1
  return protocol === 'http' ? WAYS.length : 4
}

const describePlace = ({ kept, head }: CutMessage): string => {
  if (head === undefined) return 'within'
  return kept === head ? 'behind the head of' : `within the ${kept < head ? 'head' : 'body'} of`
}

export default defineFault<Plan, Hit & Pick<Plan, 'by' | 'pauseMs'> & { readonly cut: CutMessage | null }, 'requests'>({
  summary: 'delivers the start of the request, and closes or resets its connection',
  schema,
  ...sharedRequestFaultFields,
  needs: ['requests'],
  plan: (topology, random) => {
    const { rank: _, ...way } = random.pick(WAYS)
    return { ...sharedRequestFaultFields.plan(topology, random), ...way }
  },
  listPoints: (run) =>
    listDistinctRequests(run, 'request').flatMap((request) =>
      WAYS.slice(0, countWays(request)).map(({ rank, ...way }, nth) => {
        const { from, protocol, isRead, toPoint } = request
        const isLikely = !isRead && protocol !== 'postgres'
        const name = `cut ${PLACES[way.place]} by a ${way.pauseMs > 0 ? 'late ' : ''}${way.by}`
        const point = toPoint(name, isLikely ? rank : 2, way.pauseMs / 1000 + MARGIN_S)
        return { ...point, plan: { ...point.plan, ...way }, isBasic: nth === 0 && isLikely && from === CLIENTS }
      }),
    ),
  async inject(cluster, plan) {
    const { by, pauseMs } = plan
    const { targets, done } = await trapRequest(cluster, NAME, plan, { part: 'request', action: 'hold' })
    const cut = done.hit && ((await cluster.requests.cut(NAME, plan)) ?? null)
    if (cut && pauseMs > 0) await cluster.sleep(pauseMs)
    return { targets, done: { ...done, by, pauseMs, cut } }
  },
  async observe(_, { done }) {
    const { hit, cut, by, pauseMs } = done
    if (hit !== null && cut === null) return { held: false, summary: 'the connection had already ended' }
    return describeHit(done, (request) => {
      const who = hit!.from === CLIENTS ? 'client' : 'sender'
      const ending = `${by === 'close' ? 'closed' : 'reset'} the connection ${pauseMs ? `${pauseMs} ms later` : 'at once'}`
      return `the ${who} left ${describePlace(cut!)} ${request}: it sent ${cut!.kept} of ${cut!.size} bytes, and ${ending}`
    })
  },
  heal: (cluster) => cluster.requests.release(NAME),
  healed: async () => ({ held: true, summary: 'new connections were never blocked' }),
})
