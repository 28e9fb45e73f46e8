/**
 * Read-after-write consistency, as object stores promise it: a read must not return a value that was overwritten before
 * the read began. A write is overwritten once a write that began after it ended is acknowledged. This is weak
 * regularity for several writers (Shao, Welch, Pierce and Lee 2011). Unlike linearizability, it lets reads disagree on
 * the order of concurrent writes, and on whether an unfinished write has happened.
 *
 * A delete is a write of null, and values may repeat. A compare-and-set counts as a write if it may have succeeded, and
 * as a read if it failed and reports the value. Its condition is not checked. O(n).
 */

import type { Anomaly, Checker, CheckerPlugin } from '../core/checker.ts'
import { NONE } from '../core/history/history.ts'
import { type RegisterSettings, show } from '../core/model.ts'
import { withRules } from '../core/rule.ts'
import { objectRules } from '../rules/registers.ts'
import { definePerKeyChecker, makeVerdict } from '../shared/define-checker.ts'
import { makeAnomaly } from '../shared/format.ts'
import type { ResourceMeter } from '../shared/limits.ts'
import { type RegisterColumns, toRegisterColumns } from '../shared/registers/registers.ts'

/** A read that no write explains. The fields are numbers of operations, or NONE. */
interface WrongRead {
  readonly read: number
  /** Of the writes of the value that began before the read ended, the one that ended last. */
  readonly source: number
  /** Of the writes that were acknowledged before the read began, the one that began last. */
  readonly newest: number
}

export const createReadAfterWriteChecker = (settings: RegisterSettings): Checker =>
  withRules(
    [objectRules['stale-read'], objectRules.phantom],
    definePerKeyChecker('read-after-write', (history, meter) => {
      const registers = toRegisterColumns(history, settings)
      const { reads, readsAfterWrite, wrong } = findWrongReads(registers, meter)
      return makeVerdict(
        [wrong[0] && describeRead(registers, wrong[0])],
        [],
        { reads, wrongReads: wrong.length },
        readsAfterWrite === 0 ? 'no read began after an acknowledged write' : undefined,
      )
    }),
  )

const findWrongReads = (registers: RegisterColumns, meter: ResourceMeter) => {
  const { history, size, start, end, observed, installed, versions } = registers
  const operationAt = new Int32Array(history.length).fill(NONE)
  for (let op = 0; op < size; op++) {
    operationAt[start[op]!] = op
    if (end[op]! < history.length) operationAt[end[op]!] = op
  }
  const sourceByVersion = new Map<number, number>()
  const newestAtStart = new Int32Array(size)
  const wrong: WrongRead[] = []
  // Operations are numbered by their start, and NONE is below all of them.
  let newest = NONE
  let reads = 0
  let readsAfterWrite = 0
  for (const [position, op] of operationAt.entries()) {
    meter.step()
    if (op === NONE) continue
    const isStart = position === start[op]
    if (installed[op] !== NONE) {
      const source = sourceByVersion.get(installed[op]!)
      if (!isStart) newest = Math.max(newest, op)
      else if (source === undefined || end[source]! < end[op]!) sourceByVersion.set(installed[op]!, op)
    } else if (isStart) newestAtStart[op] = newest
    else if (observed[op] !== NONE) {
      reads++
      const source = sourceByVersion.get(observed[op]!) ?? NONE
      const last = newestAtStart[op]!
      if (last !== NONE) readsAfterWrite++
      const isExplained =
        source === NONE ? last === NONE && observed[op]! < versions.keys : last === NONE || end[source]! > start[last]!
      if (!isExplained) wrong.push({ read: op, source, newest: last })
    }
  }
  return { reads, readsAfterWrite, wrong }
}

const describeRead = (registers: RegisterColumns, { read, source, newest }: WrongRead): Anomaly => {
  const { history, start, end, observed, installed, versions, process } = registers
  const value = versions.value(observed[read]!)
  const reading = `process ${process[read]} read ${show(value)} in a read that began at ${history.moment(start[read]!)}`
  if (source === NONE && observed[read]! >= versions.keys)
    return makeAnomaly(history, 'phantom', `${reading}, but no client had written it`, [start[read]!])
  const replacement = versions.value(installed[newest]!)
  const overwriting = replacement === null ? 'deleted it' : `overwritten it with ${show(replacement)}`
  const summary = `${reading}, although process ${process[newest]} had ${overwriting} by ${history.moment(end[newest]!)}`
  const proof = [source, newest, read].filter((op) => op !== NONE).map((op) => start[op]!)
  return makeAnomaly(history, 'stale-read', summary, proof)
}

export default {
  summary: 'no read of a register returns a value that was overwritten or deleted before it began',
  check: createReadAfterWriteChecker({ initial: null, failedCas: 'observe', cas: true }),
} satisfies CheckerPlugin
