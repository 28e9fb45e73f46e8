/**
 * After a kill, a recovery that does not sync its log shows a write that was never acknowledged, and a power failure
 * can still take that write back. This breaks linearizability, but SQLite and others permit it. An engine says so in
 * its answer to `init`, and the reads that have shown such a write are then left out.
 *
 * Example: write 1 is acknowledged, write 2 meets a kill, a read returns 2, the power fails, and a read returns 1.
 * Without the first read, write 2 may never have happened.
 *
 * Only a history that fails costs anything: two more checks, and one for each further power failure with such reads.
 */
import type { Checker, Verdict } from '../core/checker.ts'
import { History, type Operation } from '../core/history/history.ts'
import { findObservations, readEpisodes } from '../shared/fault-events.ts'

/** The field of `init_ok` with which an engine permits the loss. */
export const SHOWS_UNSYNCED = 'shows_unsynced'

type Step = readonly [kind: unknown, key: unknown, value: unknown]

const listSteps = ({ invoke, completion, outcome }: Operation): readonly Step[] => {
  const { f, key } = invoke
  const { value } = outcome === 'ok' ? completion! : invoke
  if (f === 'txn') return Array.isArray(value) ? value.filter((step): step is Step => Array.isArray(step)) : []
  return [[f === 'read' ? 'r' : f, key, f === 'cas' && Array.isArray(value) ? value[1] : value]] as Step[]
}

const nameWrite = (key: unknown, value: unknown): string => JSON.stringify([key, value])

/** The operations between two times (ns) that only read, and that show a write of that span without an outcome. */
const listShowingReads = (history: History, from: number, to: number): readonly Operation[] => {
  const within = [...history.operations()].filter(({ invoke }) => invoke.time >= from && invoke.time < to)
  const unknown = within.filter(({ outcome }) => outcome === 'info').flatMap(listSteps)
  const open = new Set(unknown.flatMap(([kind, key, value]) => (kind === 'r' ? [] : nameWrite(key, value))))
  const isShowing = ([, key, value]: Step): boolean => [value].flat().some((one) => open.has(nameWrite(key, one)))
  return within.filter((one) => {
    const steps = one.outcome === 'ok' ? listSteps(one) : []
    return steps.every(([kind]) => kind === 'r') && steps.some(isShowing)
  })
}

/** The history before a time (ns), in which these reads have failed. */
const withoutReads = (history: History, reads: readonly Operation[], before: number): History => {
  const hidden = new Map(reads.map(({ invoke, completion }) => [completion!.index, invoke.value]))
  const rest = History.from(
    [...history]
      .filter(({ time }) => time < before)
      .map((event) => (hidden.has(event.index) ? { ...event, type: 'fail', value: hidden.get(event.index) } : event)),
  )
  rest.hasRealTime = history.hasRealTime
  return rest
}

const HINT =
  'a power failure took back a write that was shown, but never acknowledged; an engine that permits this answers ' +
  `init with "${SHOWS_UNSYNCED}": true`

export const excuseShownWrites = (check: Checker): Checker =>
  Object.assign<Checker, Checker>((history, limits): Verdict => {
    const verdict = check(history, limits)
    if (verdict.valid !== false) return verdict
    const failures = readEpisodes(history)
      .filter(({ installedAt, effects }) => installedAt && (effects.powerFailure || effects.diskError === 'broken'))
      .flatMap(({ endedAt }) => endedAt ?? [])
      .toSorted((a, b) => a - b)
    const reads: Operation[] = []
    for (const [nth, time] of failures.entries()) {
      const shown = listShowingReads(history, failures[nth - 1] ?? 0, time)
      // Until the power fails, these reads must be right.
      if (shown.length > 0 && check(withoutReads(history, reads, time), limits).valid === false) return verdict
      reads.push(...shown)
    }
    if (reads.length === 0) return verdict
    const rest = check(withoutReads(history, reads, Infinity), limits)
    if (findObservations(history, 'shows-unsynced').length === 0)
      return rest.valid === true ? { ...verdict, notes: [...(verdict.notes ?? []), HINT] } : verdict
    return { ...rest, excuses: [...(rest.excuses ?? []), { name: 'shown-unsynced-write', count: reads.length }] }
  }, check)
