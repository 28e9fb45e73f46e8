/**
 * Compares two runs: their parameters, verdicts and statistics. Equal fields are omitted, except for the statistics,
 * which only make sense next to each other.
 */
import { basename } from 'node:path'
import { z } from 'zod'
import type { RunRecord, VerdictRecord } from '../contracts/run.ts'
import { omitUndefined } from '../defined.ts'
import { formatValue, pluralize } from '../report/text.ts'
import { tally } from '../tally.ts'
import { type RunStats, runStatsSchema } from './numbers.ts'
import { rowOutcomes, toRowOutcome } from './row.ts'
import type { LoadedRun } from './stored.ts'

/** One side of a comparison. `numbers` is undefined if the history is unreadable. */
export interface ComparedRun {
  readonly stored: LoadedRun
  readonly numbers: RunStats | undefined
}

const count = z.number().int().nonnegative()
const pair = <T extends z.ZodType>(of: T) => z.tuple([of, of])
const kind = runStatsSchema.shape.kinds.element

export const runDifference = z.object({
  version: z.literal(1),
  runs: pair(
    z.object({
      id: z.string(),
      folder: z.string(),
      startedAt: z.string().exactOptional(),
      outcome: z.enum(rowOutcomes),
      missing: z.array(z.string()).describe('files that could not be read, with the reason'),
    }),
  ),
  plan: z
    .array(z.object({ field: z.string(), values: pair(z.string().nullable()) }))
    .describe('fields of run.json that differ; null for a missing value'),
  checkers: z
    .array(z.object({ checker: z.string(), valid: pair(z.string().nullable()) }))
    .describe('checkers with different results: true, false or unknown'),
  anomalies: z
    .array(z.object({ type: z.string(), checker: z.string(), counts: pair(count) }))
    .describe('anomalies whose number differs'),
  kinds: z
    .array(z.object({ f: z.string(), values: pair(kind.omit({ f: true }).nullable()) }))
    .describe('all operations, by kind'),
  faults: z
    .array(z.object({ fault: z.string(), planned: pair(count), held: pair(count) }))
    .describe('all faults, by name'),
  totals: pair(runStatsSchema.omit({ kinds: true, faults: true }).nullable()),
})
export type RunDifference = z.infer<typeof runDifference>

type Pair<T> = [T, T]

/** Compares two runs. O(size of their plans and verdicts). */
export const diffRuns = (one: ComparedRun, other: ComparedRun): RunDifference => {
  const both = <T>(of: (side: ComparedRun) => T): Pair<T> => [of(one), of(other)]
  return {
    version: 1,
    runs: both(({ stored: { folder, run, verdict, missing } }) => ({
      id: run?.id ?? basename(folder),
      folder,
      ...omitUndefined({ startedAt: run?.startedAt }),
      outcome: run === undefined ? 'damaged' : toRowOutcome(verdict),
      missing: [...missing],
    })),
    plan: joinByName(both(({ stored }) => flattenRun(stored.run)))
      .filter(isDifferent)
      .map(({ name: field, values: [a, b] }) => ({
        field,
        values: field === 'schedule' ? [summarizeSchedule(a), summarizeSchedule(b)] : [a, b],
      })),
    checkers: joinByName(
      both(({ stored }) =>
        Object.entries(stored.verdict?.checkers ?? {}).map(([name, { valid }]) => [name, `${valid}`]),
      ),
    )
      .filter(isDifferent)
      .map(({ name: checker, values: valid }) => ({ checker, valid })),
    anomalies: joinByName(both(({ stored }) => countAnomalies(stored.verdict)))
      .filter(isDifferent)
      .map(({ name, values: [a, b] }) => {
        const [checker = '', type = ''] = name.split(' ')
        return { type, checker, counts: [a ?? 0, b ?? 0] }
      }),
    kinds: joinByName(both(({ numbers }) => numbers?.kinds.map(({ f, ...values }) => [f, values]) ?? [])).map(
      ({ name: f, values }) => ({ f, values }),
    ),
    faults: joinByName(both(({ numbers }) => numbers?.faults.map((own) => [own.fault, own]) ?? [])).map(
      ({ name: fault, values: [a, b] }) => ({
        fault,
        planned: [a?.planned ?? 0, b?.planned ?? 0],
        held: [a?.held ?? 0, b?.held ?? 0],
      }),
    ),
    totals: both(({ numbers }) => {
      if (numbers === undefined) return null
      const { kinds, faults, ...totals } = numbers
      return totals
    }),
  }
}

interface Compared<T> {
  readonly name: string
  /** The value in each of the two runs; null if that run has no such value. */
  readonly values: Pair<T | null>
}

/** Full outer join of two lists by name. */
const joinByName = <T>(sides: Pair<Iterable<readonly [string, T]>>): readonly Compared<T>[] => {
  const [a, b] = [new Map(sides[0]), new Map(sides[1])]
  return [...new Set([...a.keys(), ...b.keys()])].map((name) => ({
    name,
    values: [a.get(name) ?? null, b.get(name) ?? null],
  }))
}

const isDifferent = ({ values: [a, b] }: Compared<unknown>): boolean => a !== b

/** Counts anomalies by checker and type. */
const countAnomalies = (verdict: VerdictRecord | undefined): ReadonlyMap<string, number> =>
  tally(verdict?.anomalies.map(({ type, checker }) => `${checker} ${type}`) ?? [])

/** Fields that are not compared, because they are reported elsewhere or differ between any two runs. */
const UNCOMPARED_FIELDS: ReadonlySet<string> = new Set(['version', 'id', 'startedAt', 'clockOrigin', 'command'])

/** Flattens `run.json` into pairs of a field name and a short text. */
const flattenRun = (run: RunRecord | undefined): readonly (readonly [string, string])[] => {
  if (run === undefined) return []
  const { schedule, members, environment, options, claim, ...rest } = run
  const named = (group: string, values: Readonly<Record<string, string>>) =>
    Object.entries(values).map(([name, value]) => [`${group}.${name}`, value] as const)
  const fields = [
    ...Object.entries(rest).filter(([name]) => !UNCOMPARED_FIELDS.has(name)),
    ...named('options', options),
    ['members', members.map(({ name, role }) => `${name} (${role})`)],
    ['promised', claim.model],
    ['schedule', JSON.stringify(schedule)],
    ...named('environment', environment).filter(([name]) => !name.startsWith('environment.subnet')),
  ] as const
  return fields.map(([name, value]) => [name, text(value)])
}

const text = (value: unknown): string => {
  if (typeof value === 'string') return value
  return Array.isArray(value) ? value.join(', ') : formatValue(value, 200)
}

/** Summarizes a schedule: the number of episodes, and the fault and start time of the first few. */
const summarizeSchedule = (text: string | null): string | null => {
  if (text === null) return null
  const { episodes, calls } = JSON.parse(text) as RunRecord['schedule']
  const told = episodes.slice(0, MAX_LISTED_EPISODES).map(({ fault, at }) => {
    const start = at === undefined ? 'when triggered' : `at ${at} s`
    return `${fault} ${start}`
  })
  const more = episodes.length > MAX_LISTED_EPISODES ? ', …' : ''
  const given = calls === undefined ? '' : `, ${pluralize(calls.length, 'call')}`
  return `${pluralize(episodes.length, 'episode')}${told.length === 0 ? '' : ': '}${told.join(', ')}${more}${given}`
}

const MAX_LISTED_EPISODES = 6
