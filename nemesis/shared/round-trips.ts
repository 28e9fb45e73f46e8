/**
 * How a shaped link shows: echo requests, which the kernels at its ends answer, are sent over it and over the links that the
 * fault must leave alone.
 */
import {
  CLIENTS,
  type ClusterWith,
  type Echo,
  type EchoOptions,
  type Link,
  listEnds,
} from '../../harness/index.ts'

/** The echo replies between two ends. */
export interface RoundTrip extends Echo {
  /** How many of the two directions are shaped. */
  readonly ways: number
}

export interface RoundTripOptions extends EchoOptions {
  /** Measure at most so many shaped pairs of ends, and so many others. */
  readonly most?: number
}

/** Sends echo requests over the shaped links and over all others, those with clients included. */
export const measureRoundTrips = async (
  cluster: ClusterWith<'traffic'>,
  shaped: readonly Link[],
  { most = Number.POSITIVE_INFINITY, ...options }: RoundTripOptions,
): Promise<readonly RoundTrip[]> => {
  const names = listEnds(cluster).map(({ name }) => name)
  const pairs = names.flatMap((from, place) =>
    [...names.slice(place + 1), CLIENTS].map((to) => {
      const ways = shaped.filter(
        (link) => (link.from === from && link.to === to) || (link.from === to && link.to === from),
      ).length
      return { link: { from, to }, ways }
    }),
  )
  const measured = [
    ...pairs.filter(({ ways }) => ways > 0).slice(0, most),
    ...pairs.filter(({ ways }) => ways === 0).slice(0, most),
  ]
  const echoes = await cluster.traffic.echo(
    measured.map(({ link }) => link),
    options,
  )
  return echoes.map((echo, place) => ({ ...echo, ways: measured[place]!.ways }))
}

/**
 * The round trips over shaped links and over others. Without any answer the link is cut, or the node's network is, by
 * another fault: those are left out.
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

/** The median round trip, ms; NaN where nothing came back. */
export const medianMs = ({ replies }: Echo): number => {
  const sorted = replies.map(({ ms }) => ms).toSorted((a, b) => a - b)
  return sorted[Math.floor(sorted.length / 2)] ?? Number.NaN
}

/** Other links lose nothing, but a busy machine may answer too late. */
export const TOLERATED_SHARE = 0.05

/** The share of requests that were not answered. */
export const lostShare = ({ sent, replies }: Echo): number =>
  1 - new Set(replies.map(({ sequence }) => sequence)).size / sent

/**
 * Whether `hits` of `tries` fit a probability in percent, for single hits or runs of them: within five standard deviations,
 * which a correct count exceeds once in a million, and one run at either end.
 */
export const isLikely = (hits: number, tries: number, percent: number, run = 1): boolean => {
  const share = percent / 100
  const deviation = Math.sqrt(tries * share * (1 - share) * run)
  return Math.abs(hits - tries * share) <= 5 * deviation + run
}

/** The percentage of round trips that are hit when each shaped way hits `percent` of its packets. */
export const percentOverWays = (percent: number, ways: number): number =>
  100 * (1 - (1 - percent / 100) ** ways)
