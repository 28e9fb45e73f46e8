/**
 * Finds the requests that the faults of a violation have disturbed, by repeating its run without them.
 *
 * Example: a lost answer to `POST /charges` makes a worker send it again, and so does a kill at the next `UPDATE`. That
 * is one cause. A kill after which `POST /charges` is never sent is another one, although it is the same request.
 */
import type { RunRecord } from '../../../results/contracts/run.ts'
import { tally } from '../../../results/tally.ts'
import { backends } from '../../backends/index.ts'
import type { Catalog } from '../../base/catalog.ts'
import type { RunResult } from '../../executor/executor.ts'
import { withoutFaults } from '../../experiments/control.ts'
import { ask, type Experiment } from '../../experiments/experiments.ts'
import type { SentRequest } from '../../plugin/capabilities/requests.ts'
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

type Comparison = Experiment<RunResult, Disturbance | undefined>

interface Traffic {
  readonly isViolation: boolean
  readonly hit: readonly string[]
  readonly writes: readonly string[]
  readonly late: readonly string[]
}

export const isSmall = ({ schedule: { calls } }: RunRecord): boolean => calls !== undefined && calls.length <= MAX_CALLS

const countWrites = (run: RunRecord): Experiment<RunResult, Traffic> =>
  ask({ run, purpose: 'a run whose requests are counted', read: (result: RunResult) => readTraffic(run, result) })

const readTraffic = (run: RunRecord, { recording, verdict }: RunResult): Traffic => {
  // The final probe makes other calls after faults than without them.
  const { endS = Infinity } = recording ?? {}
  const events = recording?.events.filter(({ at }) => at >= 0 && at <= endS) ?? []
  const name = ({ from, to, words }: SentRequest): string =>
    `${findGroup(run, from)} to ${findGroup(run, to)}: ${words}`
  const writes = events.filter((one) => one.type === 'request').filter((one) => !one.isRead && one.from !== 'clients')
  return {
    isViolation: verdict.outcome === 'violation',
    hit: events.flatMap((one) => (one.type === 'trap' && one.request ? name(one.request) : [])),
    writes: writes.map(name),
    late: writes.filter(({ at }) => at > (run.timeLimitS + endS) / 2).map(name),
  }
}

/**
 * Of a large run, only the calls of the proof are repeated, unless they show no violation alone. Undefined if there is
 * no disturbance.
 */
export function* findDisturbance(violation: Violation, catalog: Pick<Catalog, 'faults'>): Comparison {
  const { backend, faults } = violation.run
  if (!backends[backend].recordsEvents || faults.length === 0) return undefined
  // The requests of replicas differ after any fault. Those of an application follow from its actions.
  if (!hasActions(violation) && !faults.some((name) => catalog.faults.get(name)!.needs.includes('requests')))
    return undefined
  if (isSmall(violation.run)) return yield* compareWithControl(violation.run)
  const timeline = toTimeline(violation, 'planned')
  const proof = withCalls(timeline, findProofCalls(violation))
  const ofProof = isSmall(proof) ? yield* compareWithControl(proof) : undefined
  if (ofProof !== undefined) return ofProof
  const whole = yield* compareWithControl(violation.run.schedule.calls ? violation.run : timeline)
  return whole && { ...whole, isCoarse: true }
}

/**
 * The first packet names a request, and only sometimes has its body. So a name that the run without faults lacks counts
 * as the usual one that begins alike, if there is exactly one. Long names end with a hash.
 */
export const toUsualName = (name: string, usual: readonly string[]): string => {
  const stem = (one: string): string => `${one.replace(/ #[\da-f]+$/, '')} `
  if (usual.includes(name) || !name.includes(' HTTP')) return name
  const alike = usual.filter((one) => stem(one).startsWith(stem(name)) || stem(name).startsWith(stem(one)))
  return alike.length === 1 ? alike[0]! : name
}

function* compareWithControl(run: RunRecord): Comparison {
  const { isViolation, hit, writes } = yield* countWrites(run)
  if (!isViolation) return undefined
  const { calls = [] } = run.schedule
  // The two runs differ in length, so requests that go on while the system settles say nothing.
  const { writes: usualWrites, late } = yield* countWrites(withoutFaults(run))
  const usual = tally(usualWrites)
  const names = [...usual.keys()]
  const counts = tally(writes.map((name) => toUsualName(name, names)))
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
