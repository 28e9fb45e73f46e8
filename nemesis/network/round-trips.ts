/**
 * Evidence for link faults. Sends echo requests (pings), which the kernel answers, over the shaped links and over the
 * links that the fault must not affect.
 */
import {
  CLIENTS,
  type ClusterWith,
  type Echo,
  type EchoOptions,
  type Link,
  listEndpoints,
} from '../../harness/index.ts'

/** The result of pinging one pair of endpoints. */
export interface RoundTrip extends Echo {
  /** How many of the two directions the fault affects: 0, 1 or 2. */
  readonly ways: number
}

export interface RoundTripOptions extends EchoOptions {
  /** Measure at most this many pairs that the fault affects, and at most this many other pairs. */
  readonly maxPairs?: number
}

/** Pings every pair of nodes, and each node's clients. `shaped` lists the links that the fault affects. */
export const measureRoundTrips = async (
  cluster: ClusterWith<'traffic'>,
  shaped: readonly Link[],
  { maxPairs = Number.POSITIVE_INFINITY, ...options }: RoundTripOptions,
): Promise<readonly RoundTrip[]> => {
  const names = listEndpoints(cluster).map(({ name }) => name)
  const pairs = names.flatMap((from, index) =>
    [...names.slice(index + 1), CLIENTS].map((to) => {
      const ways = shaped.filter(
        (link) => (link.from === from && link.to === to) || (link.from === to && link.to === from),
      ).length
      return { link: { from, to }, ways }
    }),
  )
  const measured = [
    ...pairs.filter(({ ways }) => ways > 0).slice(0, maxPairs),
    ...pairs.filter(({ ways }) => ways === 0).slice(0, maxPairs),
  ]
  const echoes = await cluster.traffic.echo(
    measured.map(({ link }) => link),
    options,
  )
  return echoes.map((echo, index) => ({ ...echo, ways: measured[index]!.ways }))
}

/**
 * Measures round trips and splits them into shaped links (`within`) and the rest (`others`). Links with no replies at
 * all are omitted, on the assumption that another fault has cut them.
 */
export const compareRoundTrips = async (
  cluster: ClusterWith<'traffic'>,
  shaped: readonly Link[],
  options: RoundTripOptions,
): Promise<{ readonly within: readonly RoundTrip[]; readonly others: readonly RoundTrip[] }> => {
  const trips = await measureRoundTrips(cluster, shaped, options)
  const answered = trips.filter(({ replies }) => replies.length > 0)
  return {
    within: answered.filter(({ ways }) => ways > 0),
    others: answered.filter(({ ways }) => ways === 0),
  }
}

/** The median round-trip time in ms, or NaN if there were no replies. */
export const medianRoundTripMs = ({ replies }: Echo): number => {
  const sorted = replies.map(({ ms }) => ms).toSorted((a, b) => a - b)
  return sorted[Math.floor(sorted.length / 2)] ?? Number.NaN
}

/**
 * The ping loss tolerated on links that the fault does not affect. It is above 0 because a busy host may reply too
 * late.
 */
export const TOLERATED_LOSS_RATE = 0.05

/** The share of requests that were not answered. */
export const lossRate = ({ sent, replies }: Echo): number =>
  1 - new Set(replies.map(({ sequence }) => sequence)).size / sent

/**
 * Whether `hits` out of `tries` is plausible for a probability of `percent`. The count must be within five standard
 * deviations of the binomial mean; a correct count fails this about once in a million times. Bursts multiply the
 * variance by `burstLength`, and one more burst is allowed for the ends of the sample. For 100 tries at 20 %, the
 * deviation is 4, so up to 20 + 5 × 4 + 1 = 41 hits pass.
 */
export const isPlausibleCount = (hits: number, tries: number, percent: number, burstLength = 1): boolean => {
  const share = percent / 100
  const deviation = Math.sqrt(tries * share * (1 - share) * burstLength)
  return Math.abs(hits - tries * share) <= 5 * deviation + burstLength
}

/** The percentage of round trips affected when each shaped direction affects `percent` of its packets. */
export const percentOfRoundTripsAffected = (percent: number, ways: number): number =>
  100 * (1 - (1 - percent / 100) ** ways)
