/**
 * Precomputes the data for drawing the timeline whenever the history or filter changes, so that a frame only does
 * lookups.
 */
import type { NodeSeries } from '../../node-series.ts'
import { NONE, type Operations } from '../../operations/operations.ts'
import type { TimelineData } from '../../render/page-data.ts'
import type { FaultView } from '../../run-events.ts'
import type { Window } from '../view-state.ts'
import { LaneIndex } from './lane-index.ts'
import { type Lanes, laneName } from './lanes.ts'

export interface NodeRow {
  readonly name: string
  /** The periods in which the node claimed leadership. */
  readonly led: readonly Window[]
  readonly faults: readonly FaultView[]
  /** The clock's offset in ms, as a step function of time. A positive offset means that the clock is ahead. */
  readonly clock: readonly { readonly ns: number; readonly ms: number | null }[]
}

export interface LaneRow {
  readonly lane: number
  readonly name: string
}

interface SceneInput {
  readonly operations: Operations
  readonly lanes: Lanes
  /** A mask of the operations that match the filter; undefined if there is no filter. */
  readonly matches: Uint8Array | undefined
  readonly timeline: TimelineData
  readonly clocks: NodeSeries | undefined
}

export interface Scene extends Omit<SceneInput, 'clocks'> {
  readonly index: LaneIndex
  /** The lanes that are not empty. */
  readonly rows: readonly LaneRow[]
  /** The nodes whose rows are not empty. */
  readonly nodes: readonly NodeRow[]
  /** The label line of each fault. Overlapping faults get different lines, up to `LINES_MAX`. */
  readonly faultLines: readonly number[]
  /** The rows of the operations that prove a violation. */
  readonly violations: ReadonlySet<number>
  /** Returns the index into `rows` of an operation's lane, or undefined if the filter leaves that lane empty. */
  rowOf(place: number): number | undefined
}

export const buildScene = ({ clocks, ...input }: SceneInput): Scene => {
  const { operations, lanes, matches, timeline } = input
  const index = new LaneIndex(operations, lanes, matches)
  const rows = lanes.processes.flatMap((processes, lane) =>
    index.starts[lane + 1]! > index.starts[lane]! ? [{ lane, name: laneName(processes) }] : [],
  )
  const rowOfLane = new Map(rows.map(({ lane }, row) => [lane, row]))
  const proving = timeline.violations.flatMap(({ ops }) => ops.map((op) => operations.findRow(op)))
  return {
    ...input,
    index,
    rows,
    rowOf: (place) => rowOfLane.get(lanes.laneOf[place]!),
    nodes: timeline.nodes
      .map((name) => nodeRow(name, timeline, clocks))
      .filter(({ led, faults, clock }) => led.length + faults.length > 0 || clock.some(({ ms }) => ms)),
    faultLines: assignLines(timeline.faults),
    violations: new Set(proving.filter((place) => place !== NONE)),
  }
}

const nodeRow = (name: string, { leaders, faults, endNs }: TimelineData, clocks: NodeSeries | undefined): NodeRow => {
  const led: Window[] = []
  leaders.forEach((sighting, at) => {
    if (!sighting.leaders.includes(name)) return
    const to = leaders[at + 1]?.timeNs ?? endNs
    const last = led.at(-1)
    if (last?.to === sighting.timeNs) led[led.length - 1] = { ...last, to }
    else led.push({ from: sighting.timeNs, to })
  })
  const offsets = clocks?.nodes.find((node) => node.name === name)?.values ?? []
  return {
    name,
    led,
    faults: faults.filter(({ nodes }) => nodes.includes(name)),
    clock: offsets.map((ms, at) => ({ ns: clocks!.x[at]! * 1e9, ms })),
  }
}

/** The maximum number of lines for fault labels. More would leave no room for operations. */
const LINES_MAX = 3

/** Greedily puts each fault's label on the first free line, or on the last line if none is free. */
const assignLines = (faults: readonly FaultView[]): readonly number[] => {
  const ends: number[] = []
  return faults.map(({ fromNs, toNs }) => {
    const free = ends.findIndex((end) => end <= fromNs)
    const line = Math.min(free < 0 ? ends.length : free, LINES_MAX - 1)
    ends[line] = Math.max(ends[line] ?? 0, toNs)
    return line
  })
}
