/** Puts the journal into words. A proof needs that, because its effects are hidden in the value of one read. */
import type { JobEffect, JobReport } from './calls.ts'
import type { Job } from './jobs.ts'

const describeEffect = ({ type, value }: JobEffect): string => {
  const job = `job ${value.job}`
  switch (type) {
    case 'add':
    case 'cancel':
      return `asks the library to ${type} ${job}`
    case 'accepted':
    case 'removed':
      return `learns that ${job} was ${type}`
    case 'duplicate':
      return `learns that ${job} was rejected as a duplicate`
    case 'start':
      return `starts attempt ${value.attempt} of ${job}`
    case 'end':
      return `${value.ok ? 'returns' : 'throws'} from the run of ${job} that began with effect ${value.start}`
    case 'state':
      return `learns that ${job} is ${value.state}${value.attempt === undefined ? '' : ` after attempt ${value.attempt}`}`
  }
}

/** One line for each effect of these jobs, with the time since the first, and then their states in the report. */
export const describeEffects = (report: JobReport, jobs: readonly Job[]): readonly string[] => {
  const ids = new Set(jobs.map(({ id }) => id))
  const effects = report.effects.filter(({ value }) => ids.has(value.job))
  const since = (ms: number): string => `+${Math.round(ms - (effects[0]?.ms ?? ms))} ms`
  return [
    ...effects.map((one) => `effect ${one.seq}, ${since(one.ms)}: ${one.by} ${describeEffect(one)}`),
    ...[...ids]
      .filter((id) => report.states[id] !== undefined)
      .map((id) => `the read, ${since(report.ms)}: job ${id} is ${report.states[id]}`),
  ]
}
