/**
 * Finds acknowledged elements that are missing from the final reads of some replicas (`shared/quiescence.ts`). If the
 * history names no nodes, two processes may have read the same replica while it caught up. A final read then counts only if
 * no later read contains the element.
 */
import type { History } from '../../core/history/history.ts'
import { readObservations } from '../../shared/fault-events.ts'
import type { Meter } from '../../shared/limits.ts'
import {
  explainUnhealedFault,
  findFinalReads,
  findNodeName,
  findQuiescence,
  isCutOff,
  listNodes,
  type ReplicaReads,
} from '../../shared/quiescence.ts'
import { type ElementFates, isLost, NEVER } from './element-fates.ts'

/** Acknowledged elements that one replica lacks and others hold. */
export interface Gap {
  /** The node, or the process if the history names no nodes. */
  readonly site: string
  readonly read: number
  readonly elements: readonly number[]
}

export interface FinalGaps {
  readonly gaps: readonly Gap[]
  /** Nodes that the run could not read in the end. */
  readonly unread: readonly string[]
}

export const findFinalGaps = (history: History, fates: ElementFates, meter: Meter): FinalGaps => {
  if (explainUnhealedFault(history) !== undefined) return { gaps: [], unread: [] }
  const rest = findQuiescence(history)
  const sites = [
    ...findFinalReads(history, fates.reads, ({ start }) => start > rest).values(),
  ].flat()
  const missing: number[] = []
  fates.missing.forEach((read, element) => {
    if (read !== NEVER && fates.acked[element] !== NEVER) missing.push(element)
  })
  return {
    gaps:
      missing.length === 0 || isCutOff(history)
        ? []
        : findGaps(history, fates, sites, missing, meter),
    unread: listUnreadNodes(history, sites),
  }
}

const findGaps = (
  history: History,
  fates: ElementFates,
  sites: readonly ReplicaReads[],
  missing: readonly number[],
  meter: Meter,
): readonly Gap[] => {
  const heldAt = new Int32Array(fates.elements.length).fill(NEVER)
  const lackedBy = new Int32Array(fates.elements.length)
  const gaps = sites.map(({ name, last }, site): Gap => {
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
    const elements = gap.elements.filter(
      (element) => lackedBy[element]! < sites.length || !isLost(fates, element),
    )
    return elements.length === 0 ? [] : [{ ...gap, elements }]
  })
}

/** Only schism's own runs, which record a final phase, must read every node. In other histories, one read may be enough. */
const listUnreadNodes = (history: History, sites: readonly ReplicaReads[]): readonly string[] =>
  readObservations(history).some((one) => one.kind === 'phase' && one.phase === 'final')
    ? listNodes(history).filter((node) => !sites.some(({ name }) => name === node))
    : []
