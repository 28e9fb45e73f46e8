/**
 * Divides the time of one configuration, because few budgets are enough for all its runs. Each set of calls and each
 * way to fail finds other bugs. So each is a lane of the agenda, and a run puts the other runs of its two lanes back.
 * An unlikely way begins later and gets a smaller share, but it does not wait until the likely ones are used up.
 */
import type { Recording } from '../../plugin/recording.ts'
import { type CoverageGoal, TaskGroup } from './agenda.ts'
import type { Script } from './script.ts'

const MAX_SMALL_CALLS = 12
/** The runs of the whole sample get the share of this many small sets, because each tests many calls. */
const SAMPLE_LANES = 3
/** A request costs about as much processor time as this much idle virtual time, s. */
const REQUEST_S = 0.025
/** Episodes of this length outlast timeouts, and so fail in another way than brief ones; s. */
const LONG_S = 5
/** What a run adds to the lane of its way to fail: a base, and more for each unit of the way's rank; s. */
const WAY_S = { base: 2, perRank: 20 }
/** This part of a way's rank delays its first run. */
const WAY_DELAY = 0.5

export const isSample = ({ calls }: Script): boolean => calls.length > MAX_SMALL_CALLS

/**
 * Estimates the cost of a run in seconds of idle virtual time. With measured times, the order of runs would differ
 * between machines.
 */
const estimateCostS = (recording: Recording | undefined): number => {
  const requests = recording?.events.filter(({ type, at }) => type === 'request' && at > 0) ?? []
  return Math.max(1, requests.at(-1)?.at ?? 0) + REQUEST_S * requests.length
}

export interface BudgetShare {
  /** Is added to the rank of the run. */
  readonly rank: number
  readonly lanes: readonly TaskGroup[]
  /** Counts the run, once it has ended. */
  charge(recording: Recording | undefined): void
}

export class BudgetAllocator {
  private readonly lanes = new Map<string, TaskGroup>()

  /** @param wayRank 0 for the likeliest way to fail, and 2 for one that seldom finds a bug */
  find({ unit }: CoverageGoal, script: Script, wayRank: number): BudgetShare {
    const { calls, episodes } = script
    const { fault, for: lengthS } = episodes.at(-1)!
    // The runs of the sample differ in their lengths, and still form one lane.
    const fs = isSample(script) ? 'sample' : calls.map(({ f }) => f)
    const ofCalls = this.findLane([unit, fs, calls[0]?.key, episodes.length])
    const ofWay = this.findLane([unit, fault, isSample(script), lengthS >= LONG_S])
    return {
      rank: WAY_DELAY * wayRank,
      lanes: [ofCalls, ofWay],
      charge: (recording) => {
        ofCalls.spentS += estimateCostS(recording) / (isSample(script) ? SAMPLE_LANES : 1)
        ofWay.spentS += WAY_S.base + WAY_S.perRank * wayRank
      },
    }
  }

  private findLane(parts: readonly unknown[]): TaskGroup {
    const name = parts.join()
    if (!this.lanes.has(name)) this.lanes.set(name, new TaskGroup())
    return this.lanes.get(name)!
  }
}
