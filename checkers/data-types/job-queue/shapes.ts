/**
 * Validates the values of a history. A malformed value would switch a rule off or break it, so it makes the verdict
 * unknown.
 */
import { type JobEffect, type JobOrder, type JobReport, type JobRules, jobStates } from './calls.ts'

const namesJob = (value: { readonly job?: unknown } | undefined): boolean => Number.isInteger(value?.job)

const isOrder = (order: Partial<JobOrder>): boolean => namesJob(order) && Number.isFinite(order.delayMs ?? 0)

const isEffect = (effect: JobEffect | null): boolean => {
  if (!effect || ![effect.seq, effect.ms].every(Number.isFinite) || !namesJob(effect.value)) return false
  if (effect.type === 'start') return Number.isInteger(effect.value.attempt)
  if (effect.type === 'end') return Number.isInteger(effect.value.start) && typeof effect.value.ok === 'boolean'
  if (effect.type !== 'state') return ['add', 'accepted', 'duplicate', 'cancel', 'removed'].includes(effect.type)
  const { state, attempt = 0 } = effect.value
  return jobStates.includes(state) && Number.isInteger(attempt)
}

const areRules = ({
  concurrency = 1,
  ordered = true,
  unique = true,
  merges = 'runs-again',
  ...others
}: JobRules): boolean =>
  typeof concurrency === 'number' &&
  concurrency >= 1 &&
  [ordered, unique].every((rule) => typeof rule === 'boolean') &&
  ['runs-again', 'latest-wins'].includes(merges) &&
  Object.keys(others).length === 0

export const isJobReport = (report: JobReport): boolean =>
  [report.rules, report.states].every((part) => typeof part === 'object' && part !== null) &&
  areRules(report.rules) &&
  [report.leaseMs, report.ms].every(Number.isFinite) &&
  Object.values(report.states).every((state) => jobStates.includes(state)) &&
  Array.isArray(report.effects) &&
  report.effects.every(isEffect)

export const jobCallShapes = {
  add: ['{job, delayMs, …}', isOrder],
  cancel: ['{job}', namesJob],
  promote: ['{job}', namesJob],
  read: ['{rules: {concurrency?, ordered?, unique?, merges?}, leaseMs, states, effects, ms}', isJobReport],
} as const
