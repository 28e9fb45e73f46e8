/** Hit testing: finds the operation, fault or node at a point on the timeline. */
import type { FaultView } from '../../run-events.ts'
import type { Selection } from '../view-state.ts'
import { FAULT_LINE, FAULTS_TOP, type Geometry, GUTTER, NODE_ROW, xToTime } from './geometry.ts'
import type { NodeRow, Scene } from './scene.ts'

export type Hit =
  | { readonly kind: 'operation'; readonly place: number }
  | { readonly kind: 'fault'; readonly fault: FaultView }
  | { readonly kind: 'node'; readonly node: NodeRow; readonly ns: number }

/** How far from an operation or a fault the pointer may be, px. */
const OPERATION_REACH = 5
const FAULT_REACH = 2

export const findItemAt = (scene: Scene, geometry: Geometry, x: number, y: number): Hit | undefined => {
  if (x < GUTTER || y < FAULTS_TOP) return undefined
  const { nodesTop, lanesTop, laneHeight, scroll } = geometry
  const { faults } = scene.timeline
  const ns = xToTime(geometry, x)
  const pixelNs = xToTime(geometry, x + 1) - ns
  const isActive = ({ fromNs, toNs }: FaultView) =>
    fromNs <= ns + FAULT_REACH * pixelNs && ns - FAULT_REACH * pixelNs <= toNs
  if (y >= nodesTop && y < lanesTop) {
    const node = scene.nodes[Math.floor((y - nodesTop) / NODE_ROW)]
    return node && { kind: 'node', node, ns }
  }
  if (y >= lanesTop) {
    const row = scene.rows[Math.floor((y - lanesTop + scroll) / laneHeight)]
    const place = row && operationAt(scene, row.lane, ns, OPERATION_REACH * pixelNs)
    if (place !== undefined) return { kind: 'operation', place }
  }
  const line = Math.floor((y - FAULTS_TOP) / FAULT_LINE)
  const fault = faults.findLast((one, at) => isActive(one) && (y >= lanesTop || scene.faultLines[at] === line))
  return fault && { kind: 'fault', fault }
}

/** What a click selects: an operation, a fault by its name or on the row of its node, or else the moment. */
export const findSelectionAt = (scene: Scene, geometry: Geometry, x: number, y: number): Selection => {
  const hit = findItemAt(scene, geometry, x, y)
  const ns = xToTime(geometry, x)
  if (hit?.kind === 'operation') return { op: scene.operations.columns.index[hit.place]! }
  if (hit?.kind === 'fault' && y < geometry.lanesTop) return { fault: hit.fault.name }
  const fault = hit?.kind === 'node' && hit.node.faults.findLast(({ fromNs, toNs }) => fromNs <= ns && ns <= toNs)
  if (fault) return { fault: fault.name }
  return x >= GUTTER && scene.timeline.isTimed ? { at: Math.round(ns) } : {}
}

/** Returns the lane's operation that is nearest to `ns`, if one is within `reach`. */
const operationAt = ({ index }: Scene, lane: number, ns: number, reach: number): number | undefined => {
  const [first, end] = index.within(lane, ns - reach, ns + reach)
  let nearest: number | undefined
  let least = Number.POSITIVE_INFINITY
  for (let at = first; at < end && least > 0; at++) {
    const away = Math.max(0, index.from[at]! - ns, ns - index.until[at]!)
    if (away > reach || away >= least) continue
    nearest = index.places[at]!
    least = away
  }
  return nearest
}
