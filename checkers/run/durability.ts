/**
 * The rule that a store keeps its acknowledged writes through a power failure. The workload's checker finds a loss.
 * This file says whether it could have: only a read after a power failure, and before the next write, tests the rule.
 */

import type { Anomaly, Checker, Rule } from '../core/checker.ts'
import type { History, Operation } from '../core/history/history.ts'
import { isProgramError } from '../core/operation-errors.ts'
import { withRules } from '../core/rule.ts'
import { makeVerdict } from '../shared/define-checker.ts'
import { readPowerLosses } from '../shared/fault-effects.ts'
import { type Episode, readEpisodes } from '../shared/fault-events.ts'
import { formatTime } from '../shared/format.ts'
import { findPhaseStart } from './phases.ts'

export const DURABILITY = 'survives-power-failure'

/** Whether the episode cut the power of a node that had data on its disk. */
const isPowerFailure = (episode: Episode): boolean =>
  episode.installedAt !== undefined &&
  episode.effects.powerFailure === 'certain' &&
  !readPowerLosses(episode)[0]?.isUnused

/** The steps of a transaction, or an operation on a register as one such step. */
const listSteps = ({ invoke: { f, key, value } }: Operation): readonly (readonly unknown[])[] =>
  f === 'txn' && Array.isArray(value) ? value : [[f === 'read' ? 'r' : f, key]]

/** The operations that have read a key whose last acknowledged write came before a power failure. O(n log n). */
const listReadsAfterFailure = (history: History): ReadonlySet<number> => {
  const failures = readEpisodes(history).filter(isPowerFailure)
  const reads = new Set<number>()
  if (failures.length === 0) return reads
  const writtenAt = new Map<unknown, number>()
  const acknowledged = [...history.operations()].filter(({ outcome }) => outcome === 'ok')
  for (const operation of acknowledged.toSorted((a, b) => a.completion!.index - b.completion!.index)) {
    const { invoke, completion } = operation
    const failedAt = failures.findLast(({ installedAt }) => installedAt! < invoke.time)?.installedAt ?? -1
    for (const [kind, key] of listSteps(operation))
      if (kind !== 'r') writtenAt.set(key, completion!.time)
      else if ((writtenAt.get(key) ?? Infinity) <= failedAt) reads.add(invoke.index)
  }
  return reads
}

const rule: Rule = {
  name: DURABILITY,
  says: 'acknowledged writes survive a power failure',
  source: 'the D of ACID (Härder and Reuter, 1983)',
  broken: 'lost or damaged data in a power failure',
  situation: {
    text: 'a write to $SCHISM_DATA, a power failure, and a read before the next write',
    count: (history) => listReadsAfterFailure(history).size,
  },
  anomalies: ({ type, ops = [] }, history) =>
    type === 'unreadable' || listReadsAfterFailure(history).has(ops.reduce((a, b) => Math.max(a, b), -1)),
}

/** An engine may refuse reads for a moment while it recovers, but not for this long; ns. */
const UNREADABLE_NS = 10e9

/** An engine with checksums does not return damaged data. It answers each read of it with an error. */
const findUnreadable = (history: History): Anomaly | undefined => {
  const finalAt = findPhaseStart(history, 'final')
  if (finalAt === undefined || !readEpisodes(history).some(isPowerFailure)) return undefined
  const reads = [...history.operations()].filter(({ invoke }) => invoke.time >= finalAt)
  const last = reads.findLast(({ completion }) => isProgramError(completion?.error ?? ''))
  if (last === undefined || reads.some(({ outcome }) => outcome === 'ok')) return undefined
  const ns = last.invoke.time - reads[0]!.invoke.time
  const summary = `after a power failure, all reads failed for ${formatTime(ns)} (${last.completion!.error})`
  return ns < UNREADABLE_NS ? undefined : { type: 'unreadable', summary, ops: [last.invoke.index] }
}

export interface DurabilitySettings {
  /** Whether the run must test the rule, because it has planned a power failure. */
  readonly isMain: boolean
  readonly mayRefuseTornFiles: boolean
}

export const withDurabilityRule = (check: Checker, { isMain, mayRefuseTornFiles }: DurabilitySettings): Checker =>
  withRules(
    [{ ...rule, ...(isMain && { isMain }) }, ...(check.rules ?? [])],
    Object.assign<Checker, Checker>((history, limits) => {
      const verdict = check(history, limits)
      const unreadable = verdict.valid !== false && !mayRefuseTornFiles && findUnreadable(history)
      return unreadable ? makeVerdict([unreadable], [], verdict.stats ?? {}, undefined) : verdict
    }, check),
  )
