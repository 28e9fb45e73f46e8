/** What a violation shows of its cause without another run. Each comparison is undefined if it lacks evidence. */
import { z } from 'zod'
import type { Cause, WrongField } from '../../../checkers/core/cause.ts'
import type { FoundAnomaly, RunRecord } from '../../../results/contracts/run.ts'
import type { PlannedEpisode } from '../../../results/contracts/schedule.ts'
import type { Catalog } from '../../base/catalog.ts'
import { maskIds } from '../../base/mask-ids.ts'
import { faultNames } from '../../run/schedule/built-in.ts'
import { findEffects } from '../../run/schedule/effects.ts'
import type { Violation } from '../minimize/violation.ts'

/** Whether two lists share an item. */
export const overlap = (some: readonly string[] = [], others: readonly string[] = []): boolean | undefined =>
  some.length === 0 || others.length === 0 ? undefined : some.some((one) => others.includes(one))

/** False if any comparison is, and otherwise true if any is. */
export const combine = (comparisons: readonly (boolean | undefined)[]): boolean | undefined =>
  comparisons.includes(false) ? false : comparisons.find(Boolean)

const equal = <T>(one: T | undefined, other: T | undefined): boolean | undefined =>
  one === undefined || other === undefined ? undefined : one === other

/** The replicas of a service count as one node. */
export const findGroup = ({ members }: RunRecord, node: string): string => {
  const member = members.find(({ name }) => name === node)
  return member?.service ?? member?.role ?? node
}

export const hasActions = ({ calls }: Violation): boolean => calls.some(({ choices }) => choices)

/**
 * For a test file, these are all actions of the proof. For a data type, it is the last write before the operation that
 * shows the anomaly, because that write is the one which is lost or comes too early.
 */
const describeCalls = (
  violation: Violation,
  { ops }: FoundAnomaly,
  { workloads }: Pick<Catalog, 'workloads'>,
): Cause => {
  const calls = violation.calls.filter(({ index }) => ops.includes(index))
  const toCause = (actions: readonly string[]): Cause => (actions.length > 0 ? { actions } : {})
  if (hasActions(violation)) return toCause([...new Set(calls.flatMap(({ f, choices }) => (choices ? f : [])))].sort())
  if (ops.length === 0) return {}
  const { safe } = workloads.get(violation.run.workload)!
  const writes = calls.filter(({ f }) => !safe.includes(f))
  const earlier = writes.filter(({ index }) => ops.some((other) => other > index))
  const last = earlier.at(-1) ?? writes.at(-1)
  return { ...toCause(last ? [last.f] : []), writes: earlier.length }
}

/** Adds what only the run knows to the cause that the checker has given. */
export const describeCause = (
  violation: Violation,
  anomaly: FoundAnomaly,
  catalog: Pick<Catalog, 'workloads'>,
): Cause => {
  const losses = listLostChanges(violation)
  const isOfProcess = anomaly.node !== undefined && anomaly.ops.length === 0
  return {
    ...(isOfProcess && { node: findGroup(violation.run, anomaly.node!) }),
    ...anomaly.cause,
    ...describeCalls(violation, anomaly, catalog),
    ...(losses && { losses }),
  }
}

/**
 * Compares how two violations of a data type have come about. The earlier one is minimized, so a proof with fewer
 * writes shows another bug. So does garbage in place of an old value, and a loss although no change of a file was lost.
 */
export const compareLosses = (earlier: Cause, later: Cause): boolean | undefined => {
  const isSimpler = (later.writes ?? Infinity) < (earlier.writes ?? 0)
  const isOnlyOneZero = (one?: number, other?: number): boolean =>
    equal(one, other) === false && (one === 0 || other === 0)
  if (
    isSimpler ||
    isOnlyOneZero(earlier.writes, later.writes) ||
    isOnlyOneZero(earlier.losses?.length, later.losses?.length)
  )
    return false
  return combine([overlap(earlier.actions, later.actions), overlap(earlier.losses, later.losses)])
}

/** Numbers, IDs and folders differ from run to run. */
const generalize = (message: string | undefined): string | undefined =>
  (message && maskIds(message.replaceAll(/\S*\//g, '')).replaceAll(/-?#/g, '').trim()) || undefined

/** Compares how two processes have failed. The same node and the same signal alone do not make the same bug. */
export const compareFailures = (one: Cause, other: Cause): boolean | undefined => {
  const ending = ({ signal, exitCode }: Cause) => signal ?? exitCode
  if (combine([equal(one.node, other.node), equal(ending(one), ending(other))]) === false) return false
  return combine([equal(one.place, other.place), equal(generalize(one.message), generalize(other.message))])
}

const nameField = ({ path, amount }: WrongField): string => `${path} ${amount ?? 'wrong'}`

/** Whether each wrong field of the later cause is wrong in the earlier one too, and in the same direction. */
export const coversFields = ({ fields: earlier = [] }: Cause, { fields: later = [] }: Cause, name = nameField) =>
  overlap(earlier.map(name), later.map(name)) && later.every((field) => earlier.map(name).includes(name(field)))

/** Whether a cause that a finding has stored, perhaps for much older code, rules out this one. */
export const contradicts = (stored: Cause, present: Cause): boolean => {
  const paths = ({ fields = [] }: Cause) => fields.map(({ path }) => path)
  const agrees = ({ path, amount }: WrongField): boolean =>
    present.fields!.some((one) => one.path === path && equal(one.amount, amount) !== false)
  const fields = overlap(paths(stored), paths(present)) && stored.fields!.some(agrees)
  return combine([compareFailures(stored, present), fields ?? compareLosses(stored, present)]) === false
}

/** Names the kinds of some faults, without those that only slow something down. */
export const listFaultKinds = (
  episodes: readonly PlannedEpisode[],
  { faults }: Pick<Catalog, 'faults'>,
): readonly string[] => {
  const kinds = episodes.flatMap(({ fault, plan }) => {
    const { slows, powerFailure } = findEffects(faults.get(fault)!, plan)
    return slows ? [] : powerFailure ? faultNames.powerFailure : fault
  })
  return [...new Set(kinds)]
}

const change = z.object({ action: z.string(), file: z.string(), fate: z.string() })
const powerLosses = z.object({ losses: z.array(z.object({ changes: z.array(change).optional() })) })

/** Undefined unless each power failure has recorded the fate of each change. */
const listLostChanges = ({ executed }: Violation): readonly string[] | undefined => {
  const losses = executed.executed
    .flatMap((episode) => ('skipped' in episode ? [] : [episode.done, episode.evidence.details]))
    .flatMap((record) => powerLosses.safeParse(record).data?.losses ?? [])
  if (losses.length === 0 || losses.some(({ changes }) => changes === undefined)) return undefined
  const lost = losses.flatMap(({ changes }) => changes!.filter(({ fate }) => fate !== 'kept'))
  // Linux adds this word to the name of a file that another has replaced.
  return [...new Set(lost.map(({ action, file }) => `${action} ${maskIds(file.replace(/ \(deleted\)$/, ''))}`))].sort()
}
