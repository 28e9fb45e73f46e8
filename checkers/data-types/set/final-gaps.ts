/**
 * Finds acknowledged elements that are missing from the final reads of some replicas (`shared/quiescence.ts`). If the
 * history names no nodes, two processes may have read the same replica while it caught up. A final read then counts
 * only if no later read contains the element.
 */
import type { History } from '../../core/history/history.ts'
import { readObservations } from '../../shared/fault-events.ts'
import type { ResourceMeter } from '../../shared/limits.ts'
import {
  endedBeforeFinalReads,
  explainUnhealedFault,
  findFinalReads,
  findNodeName,
  findQuiescence,
  listNodes,
  type ReplicaReads,
} from '../../shared/quiescence.ts'
import { type ElementTimelines, isLost, NEVER } from './element-fates.ts'

/** Acknowledged elements that are missing from the final read of one replica, although other replicas have them. */
export interface ReplicaGap {
  /** The name of the replica's node, or of the reading process if the history names no nodes. */
  readonly site: string
  readonly read: number
  readonly elements: readonly number[]
}

export interface FinalGaps {
  readonly gaps: readonly ReplicaGap[]
  /** The nodes that have no successful final read. */
  readonly unread: readonly string[]
}

export const findFinalGaps = (history: History, fates: ElementTimelines, meter: ResourceMeter): FinalGaps => {
  if (explainUnhealedFault(history) !== undefined) return { gaps: [], unread: [] }
  const quiescentFrom = findQuiescence(history)
  const replicas = [...findFinalReads(history, fates.reads, ({ start }) => start > quiescentFrom).values()].flat()
  const missing: number[] = []
  fates.missing.forEach((read, element) => {
    if (read !== NEVER && fates.acked[element] !== NEVER) missing.push(element)
  })
  return {
    gaps:
      missing.length === 0 || endedBeforeFinalReads(history) ? [] : findGaps(history, fates, replicas, missing, meter),
    unread: listUnreadNodes(history, replicas),
  }
}

const findGaps = (
  history: History,
  fates: ElementTimelines,
  replicas: readonly ReplicaReads[],
  missing: readonly number[],
  meter: ResourceMeter,
): readonly ReplicaGap[] => {
  const heldAt = new Int32Array(fates.elements.length).fill(NEVER)
  const lackedBy = new Int32Array(fates.elements.length)
  const gaps = replicas.map(({ name, last }, site): ReplicaGap => {
    for (const read of last)
      for (const element of fates.reads[read]!.elements) {
        meter.step()
        heldAt[element] = site
      }
    const read = last.at(-1)!
    const { start, end } = fates.reads[read]!
    const isNode = findNodeName(history, start) !== undefined
    const elements = missing.filter((element) => {
      meter.step()
      if (heldAt[element] === site || fates.acked[element]! >= start) return false
      return isNode || (!isLost(fates, element) && fates.lastPresent[element]! < end)
    })
    for (const element of elements) lackedBy[element]!++
    return { site: name, read, elements }
  })
  return gaps.flatMap((gap) => {
    const elements = gap.elements.filter((element) => lackedBy[element]! < replicas.length || !isLost(fates, element))
    return elements.length === 0 ? [] : [{ ...gap, elements }]
  })
}

/**
 * Lists the nodes without a final read. This applies only to schism's own runs, which record a final phase. Histories
 * from other tools need not read every node.
 */
const listUnreadNodes = (history: History, replicas: readonly ReplicaReads[]): readonly string[] =>
  readObservations(history).some((one) => one.kind === 'phase' && one.phase === 'final')
    ? listNodes(history).filter((node) => !replicas.some(({ name }) => name === node))
    : []
