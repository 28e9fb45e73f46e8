/**
 * Finds the requests that the faults of a violation have disturbed, by repeating its run without them.
 *
 * Example: a lost answer to `POST /charges` makes a worker send it again, and so does a kill at the next `UPDATE`. That
 * is one cause. A kill after which `POST /charges` is never sent is another one, although it is the same request.
 */
import type { RunRecord, VerdictRecord } from '../../../results/contracts/run.ts'
import { tally } from '../../../results/tally.ts'
import { backends } from '../../backends/index.ts'
import type { Catalog } from '../../base/catalog.ts'
import type { Executor } from '../../executor/executor.ts'
import type { SentRequest } from '../../plugin/capabilities/requests.ts'
import { toBranchJob } from '../loop/search.ts'
import { findProofCalls, withCalls } from '../minimize/reductions.ts'
import { toTimeline } from '../minimize/timeline.ts'
import type { Violation } from '../minimize/violation.ts'
import { findGroup, hasActions, overlap } from './symptoms.ts'

/** With more calls, the counts of all requests differ. */
const MAX_CALLS = 12
/** A request that is sent more often than this, and twice more for each call, is a poll. */
const MAX_COUNT = 8

/** Each request is named `FROM to TO: WORDS`. Only those that write count as repeated or missing. */
export interface Disturbance {
  readonly hit: readonly string[]
  readonly repeated: readonly string[]
  readonly missing: readonly string[]
  /** Set for a large run. Faults also cut its other calls short, so only a repeated request is evidence. */
  readonly isCoarse?: true
}

export interface ExperimentContext {
  readonly executor: Pick<Executor, 'run'>
  readonly catalog: Pick<Catalog, 'faults' | 'workloads'>
  readonly signal: AbortSignal
}

interface Traffic {
  readonly verdict: VerdictRecord
  readonly hit: readonly string[]
  readonly counts: ReadonlyMap<string, number>
  readonly late: readonly string[]
}

export const isSmall = ({ schedule: { calls } }: RunRecord): boolean => calls !== undefined && calls.length <= MAX_CALLS

export const withoutFaults = (run: RunRecord): RunRecord => ({
  ...run,
  faults: [],
  schedule: { ...run.schedule, episodes: [] },
})

const countWrites = async (run: RunRecord, { executor, signal }: ExperimentContext): Promise<Traffic> => {
  const { recording, verdict } = await executor.run(toBranchJob(run, true), signal)
  // The final probe makes other calls after faults than without them.
  const { endS = Infinity } = recording ?? {}
  const events = recording?.events.filter(({ at }) => at >= 0 && at <= endS) ?? []
  const name = ({ from, to, words }: SentRequest): string =>
    `${findGroup(run, from)} to ${findGroup(run, to)}: ${words}`
  const writes = events.filter((one) => one.type === 'request').filter((one) => !one.isRead && one.from !== 'clients')
  return {
    verdict,
    hit: events.flatMap((one) => (one.type === 'trap' && one.request ? name(one.request) : [])),
    counts: tally(writes.map(name)),
    late: writes.filter(({ at }) => at > (run.timeLimitS + endS) / 2).map(name),
  }
}

/**
 * Of a large run, only the calls of the proof are repeated, unless they show no violation alone. Undefined if there is
 * no disturbance.
 */
export const findDisturbance = async (
  violation: Violation,
  context: ExperimentContext,
): Promise<Disturbance | undefined> => {
  const { backend, faults } = violation.run
  if (!backends[backend].recordsEvents || faults.length === 0) return undefined
  // The requests of replicas differ after any fault. Those of an application follow from its actions.
  if (!hasActions(violation) && !faults.some((name) => context.catalog.faults.get(name)!.needs.includes('requests')))
    return undefined
  if (isSmall(violation.run)) return compareWithControl(violation.run, context)
  const timeline = toTimeline(violation, 'planned')
  const proof = withCalls(timeline, findProofCalls(violation))
  const ofProof = isSmall(proof) ? await compareWithControl(proof, context) : undefined
  if (ofProof !== undefined) return ofProof
  const whole = await compareWithControl(violation.run.schedule.calls ? violation.run : timeline, context)
  return whole && { ...whole, isCoarse: true }
}

const compareWithControl = async (run: RunRecord, context: ExperimentContext): Promise<Disturbance | undefined> => {
  const { verdict, hit, counts } = await countWrites(run, context)
  if (verdict.outcome !== 'violation') return undefined
  const { calls = [] } = run.schedule
  // The two runs differ in length, so requests that go on while the system settles say nothing.
  const { counts: usual, late } = await countWrites(withoutFaults(run), context)
  const compared = [...usual].filter(([kind, times]) => times <= MAX_COUNT + 2 * calls.length && !late.includes(kind))
  const select = (sign: number): readonly string[] =>
    compared.flatMap(([kind, times]) => (Math.sign((counts.get(kind) ?? 0) - times) === sign ? kind : []))
  const found = { hit, repeated: select(1), missing: select(-1) }
  return Object.values(found).flat().length > 0 ? found : undefined
}

/**
 * Any crash leaves the later requests of its work out, so missing requests are evidence only if they are all the same.
 * @param isLoss whether the symptom is that something is missing, which a repeated request does not explain
 */
export const isSameDisturbance = (one: Disturbance, other: Disturbance, isLoss: boolean): boolean | undefined => {
  if (one.isCoarse || other.isCoarse) return isLoss ? undefined : overlap(one.repeated, other.repeated)
  if (overlap(one.repeated, other.missing) || overlap(one.missing, other.repeated)) return false
  if (!isLoss && one.repeated.length + other.repeated.length > 0) return overlap(one.repeated, other.repeated) === true
  const areMissingSame = one.missing.length > 0 && `${one.missing.toSorted()}` === `${other.missing.toSorted()}`
  return areMissingSame || overlap(one.hit, other.hit) === true
}
