/**
 * Assigns each operation to a lane of the timeline, with one lane per client thread.
 *
 * As in Jepsen, a process never invokes again after an info, and its thread continues as process + concurrency. One
 * pass over the operations frees a lane at each info and hands it to the successor. With 10 threads, processes 3, 13
 * and 23 share a lane.
 */
import { INFO, type Operations } from '../../operations/operations.ts'

export interface Lanes {
  /** The lane of each operation, indexed by the operation's row. */
  readonly laneOf: Int32Array
  /** The processes that used each lane, in order. */
  readonly processes: readonly (readonly number[])[]
  /** The end of each bar in ns: the earliest of its completion, the lane's next invocation, and the end of the run. */
  readonly until: Float64Array
}

/**
 * O(operations).
 * @param threads the number of client threads; if unknown, a new process takes over any free lane
 */
export const assignLanes = (operations: Operations, threads: number | undefined, endNs: number): Lanes => {
  const { process, outcome, from, to } = operations.columns
  const { length } = operations
  const laneOf = new Int32Array(length)
  const until = new Float64Array(length)
  const processes: number[][] = []
  const laneOfProcess = new Map<number, number>()
  /** Lanes that a new process may take over, because their last process ended with an info. */
  const free = new Set<number>()
  const findFree = (next: number): number | undefined => {
    if (threads === undefined) return free.values().next().value
    const lane = laneOfProcess.get(next - threads)
    return lane !== undefined && free.has(lane) ? lane : undefined
  }
  const last: number[] = []
  for (let place = 0; place < length; place++) {
    const own = process[place]!
    let lane = laneOfProcess.get(own)
    if (lane === undefined) {
      lane = findFree(own) ?? processes.push([]) - 1
      free.delete(lane)
      laneOfProcess.set(own, lane)
      processes[lane]!.push(own)
    }
    laneOf[place] = lane
    until[place] = Math.min(to[place]!, endNs)
    const before = last[lane]
    if (before !== undefined) until[before] = Math.min(until[before]!, from[place]!)
    last[lane] = place
    if (outcome[place] === INFO) free.add(lane)
  }
  const order = [...processes.keys()].sort((a, b) => processes[a]![0]! - processes[b]![0]!)
  const rank = new Int32Array(order.length)
  for (const [at, lane] of order.entries()) rank[lane] = at
  for (let place = 0; place < length; place++) laneOf[place] = rank[laneOf[place]!]!
  return {
    laneOf,
    processes: order.map((lane) => processes[lane]!),
    until,
  }
}

/** Labels a lane with its processes: `3`, or `3, 13 … 93` if there are many. */
export const laneName = (processes: readonly number[]): string =>
  processes.length <= 2 ? processes.join(', ') : `${processes[0]}, ${processes[1]} … ${processes.at(-1)}`
