/** Writes the reports of job queues for tests, and judges them. */
import { unlimited } from '../core/checker.ts'
import { type EventInput, History } from '../core/history/history.ts'
import type { JobEffect, JobReport } from '../data-types/job-queue/calls.ts'
import { createJobQueueChecker } from '../data-types/job-queue/index.ts'
import { listAnomalyTypes } from './verdicts.ts'

export const GRACE_MS = 5000

/** The adds that the report shows as accepted, and then a read with the report. */
export const toEvents = (report: JobReport, readAtS: number, key = 0): readonly EventInput[] => {
  const adds = report.effects.filter(({ type }) => type === 'accepted')
  const pair = (f: string, value: unknown, time: number) =>
    (['invoke', 'ok'] as const).map((type) => ({ process: 0, type, f, key, time, value }))
  return [...adds.flatMap(({ value }) => pair('add', value, 0)), ...pair('read', report, readAtS * 1e9)]
}

export const check = (events: readonly EventInput[]) => createJobQueueChecker(GRACE_MS)(History.from(events), unlimited)

export const judge = (report: JobReport, readAtS = 1): string => {
  const verdict = check(toEvents(report, readAtS))
  return verdict.valid === false ? listAnomalyTypes(verdict).join() : String(verdict.valid)
}

/** Builds a report from steps such as `add 1`, `start 1`, `end 1`, `completed 1` and `wait 5000`. */
export const write = (text: string, more: Partial<JobReport> = {}): JobReport => {
  const effects: JobEffect[] = []
  let ms = 0
  for (const [type = '', number] of text.split(', ').map((step) => step.split(' '))) {
    const job = Number(number)
    const starts = effects.filter((one) => one.type === 'start' && one.value.job === job)
    const push = (type: string, value = {}) =>
      effects.push({
        seq: effects.length,
        ms,
        by: 'w1.1',
        type,
        value: { job, ...value },
      } as JobEffect)
    if (type === 'wait') ms += job
    else if (type === 'start') push(type, { attempt: starts.length + 1 })
    else if (type === 'end') push(type, { start: starts.at(-1)!.seq, ok: true })
    else if (type === 'completed' || type === 'cancelled') push('state', { state: type })
    else push(type)
    if (type === 'add') push('accepted')
  }
  return { mode: 'test', rules: {}, leaseMs: 100, states: {}, effects, ms, ...more }
}
