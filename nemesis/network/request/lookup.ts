/**
 * Fails or holds the lookups of a name. A resolver repeats its query, so the fault acts from the first lookup until the
 * episode ends. This finds code that expects only the errors of a connection, and timeouts that begin after the lookup.
 */
import { z } from 'zod'
import {
  CLIENTS,
  defineFault,
  type FaultPoint,
  type Lookup,
  type LookupFate,
  listEndpoints,
  type RecordedRun,
} from '../../../harness/index.ts'
import { DELAYS_S, LEAD_S, listEnds, requestFields, sharedRequestFaultFields, WAIT_S } from './requests.ts'

const schema = z.strictObject({
  /** The node, helper, role or service that asks. Default: any. */
  from: requestFields.from,
  /** The name that it looks up. Default: any. */
  name: z.string().min(1).max(253).exactOptional(),
})
type Plan = z.infer<typeof schema>

/** The resolver of glibc gives a query up after 5 s. */
const WAYS = {
  fail: { way: 'failed', rank: 0.45, lengthS: 0.1, verb: 'failed' },
  hold: { way: 'delayed past a timeout', rank: 0.9, lengthS: DELAYS_S.usual, verb: 'held' },
} as const

/** Lists the first lookup of each name by each service. */
const listPoints = ({ events, topology, fromS, untilS }: RecordedRun, fate: LookupFate): FaultPoint<Plan>[] => {
  const groups = new Map(listEndpoints(topology).map(({ name, service, role }) => [name, service ?? role]))
  const { way, rank, lengthS } = WAYS[fate]
  const points = new Map<string, FaultPoint<Plan>>()
  for (const event of events) {
    if (event.type !== 'lookup' || event.at <= fromS || event.at >= untilS || !groups.has(event.from)) continue
    const plan = { from: groups.get(event.from)!, name: event.name }
    const place = `${plan.from}: lookup of ${plan.name}`
    const at = fromS + LEAD_S * Math.floor((event.at - fromS) / LEAD_S)
    const times = { at, actsAt: event.at, for: Math.ceil(1e4 * (event.at - at + lengthS)) / 1e4 }
    points.getOrInsert(place, { unit: 'lookup', place, way, rank, plan, ...times })
  }
  return [...points.values()]
}

const defineLookupFault = (fate: LookupFate, summary: string) =>
  defineFault<Plan, { readonly lookup: Lookup | null }, 'requests'>({
    ...sharedRequestFaultFields,
    summary,
    schema,
    needs: ['requests'],
    ...(fate === 'hold' && { onlyDelays: true }),
    effects: { atRequest: ({ name }) => name && `lookup of ${name}` },
    evidence: 'the name server names the lookup',
    unknownNodes: (plan, topology) => sharedRequestFaultFields.unknownNodes({ ...plan, nth: 1 }, topology),
    refuses: ({ from }) => (from === CLIENTS ? 'the clients look up no names: expected a node in "from"' : undefined),
    plan: () => ({}),
    listPoints: (run) => listPoints(run, fate),
    async inject(cluster, { from, name }) {
      const askers = listEnds(from, listEndpoints(cluster)).filter((one) => one !== CLIENTS)
      const lookup = await cluster.requests.lookups.disturb(fate, { from: askers, name }, 1000 * WAIT_S)
      return { targets: lookup ? [lookup.from] : [], done: { lookup: lookup ?? null } }
    },
    observe: async (_, { done: { lookup } }) =>
      lookup === null
        ? { held: false, summary: `no such lookup came within ${WAIT_S} s` }
        : { held: true, summary: `${WAYS[fate].verb} the lookup of "${lookup.name}" by ${lookup.from}` },
    heal: (cluster) => cluster.requests.lookups.release(fate),
    healed: async () => ({ held: true, summary: 'the name server answers again' }),
  })

export const failLookup = defineLookupFault('fail', 'fails the lookups of a name until the episode ends')
export const delayLookup = defineLookupFault('hold', 'holds the lookups of a name until the episode ends')
