/**
 * A one-line summary of a run, used by tables, the index, and the list of a configuration's past runs. It is read from
 * `run.json` and `verdict.json` only, never from the history. If either file is missing or damaged, the row says so.
 */

import { lstatSync, statSync } from 'node:fs'
import { basename, join } from 'node:path'
import { z } from 'zod'
import { withMigration } from '../contracts/migrations.ts'
import { outcomes } from '../contracts/outcome.ts'
import { runRecord, type VerdictRecord } from '../contracts/run.ts'
import { omitUndefined } from '../defined.ts'
import { knownVersion } from '../report/known-version.ts'
import { printableLine } from '../report/text.ts'
import { files, StoreError } from '../store.ts'
import { readJson } from './read-json.ts'
import { reasonSchema } from './verdict.ts'

/** The outcomes of a verdict, plus `unfinished` (still running, or killed) and `makeDamagedRow` (unreadable files). */
export const rowOutcomes = [...outcomes, 'unfinished', 'damaged'] as const

const count = z.number().int().nonnegative()

export const runRow = z.object({
  id: z.string(),
  startedAt: z.string().describe('ISO 8601; for a damaged run, when its folder was last changed'),
  system: z.string().describe('empty for a damaged run'),
  systemVersion: z.string().describe('empty if unknown'),
  workload: z.string(),
  faults: z.array(z.string()).readonly(),
  options: z.record(z.string(), z.string()).describe('options of the system and the workload'),
  template: z.string().exactOptional(),
  cluster: z.string().describe('`containers`, or a description of the simulation'),
  nodes: count,
  seed: z.number().int(),
  timeLimitS: z.number(),
  rate: z.number(),
  concurrency: count,
  schism: z.string().describe('version of schism'),
  promised: z.string(),
  outcome: z.enum(rowOutcomes),
  says: z.string().describe('reason in one line; empty for valid runs'),
  anomalies: z.array(z.string()).describe('types of the anomalies found'),
  counts: z
    .object({
      ok: count,
      fail: count,
      info: count,
      okPerSecond: z.number().exactOptional(),
      p50Ms: z.number().exactOptional(),
      p99Ms: z.number().exactOptional(),
      maxMs: z.number().exactOptional(),
    })
    .exactOptional()
    .describe('client operations; absent if the verdict has no numbers'),
})
export type RunRow = z.infer<typeof runRow>

/** The fields of `run.json` that a row needs. The others are not validated. */
const planPart = runRecord
  .pick({
    startedAt: true,
    system: true,
    systemVersion: true,
    workload: true,
    faults: true,
    template: true,
    nodes: true,
    seed: true,
    timeLimitS: true,
    rate: true,
    concurrency: true,
    options: true,
    claim: true,
    environment: true,
  })
  .extend({ userSystem: z.unknown().optional() })

const verdictPart = z.object({
  outcome: z.enum(outcomes),
  reasons: z.array(reasonSchema),
  anomalies: z.array(z.object({ type: z.string(), summary: z.string() })),
  checkers: z.record(z.string(), z.object({ stats: z.record(z.string(), z.unknown()).optional() })),
})

/** Reads a run's row. Damaged files give a `makeDamagedRow` row instead of an exception. */
export const readRunRow = (folder: string): RunRow => {
  try {
    for (const name of [files.run, files.verdict]) refuseLink(join(folder, name))
    return { ...readPlanFields(folder), ...readVerdictFields(folder) }
  } catch (error) {
    if (!(error instanceof StoreError)) throw error
    return makeDamagedRow(folder, error.message)
  }
}

/** Rejects a symbolic link. Error messages quote the file's content, so following a link could leak another file. */
const refuseLink = (path: string): void => {
  if (lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink())
    throw new StoreError(`${path} is a link, which no file of a run is`)
}

const readPlanFields = (folder: string) => {
  const plan = readJson(join(folder, files.run), withMigration('run', planPart))
  const { claim, environment, userSystem: _, ...same } = plan
  return {
    id: basename(folder),
    ...same,
    systemVersion: knownVersion(plan),
    cluster: environment.cluster ?? 'containers',
    schism: environment.schism ?? '',
    promised: claim.model,
  }
}

type Judgement = Pick<RunRow, 'outcome' | 'says' | 'anomalies' | 'counts'>

const readVerdictFields = (folder: string): Judgement => {
  const path = join(folder, files.verdict)
  if (statSync(path, { throwIfNoEntry: false }) === undefined)
    return { outcome: 'unfinished', says: 'no verdict yet', anomalies: [] }
  const { outcome, reasons, anomalies, checkers } = readJson(path, withMigration('verdict', verdictPart))
  const [first] = anomalies
  const found = first === undefined ? undefined : `${first.type}: ${first.summary}`
  const says = outcome === 'valid' ? '' : (found ?? reasons[0]?.message ?? '')
  return {
    outcome,
    says: printableLine(says, MAX_MESSAGE_LENGTH),
    anomalies: [...new Set(anomalies.map(({ type }) => type))],
    ...omitUndefined({ counts: countsOf(checkers) }),
  }
}

const MAX_MESSAGE_LENGTH = 200

/** Extracts operation counts and latencies from the result of the `stats` checker. */
const countsOf = (
  checkers: Readonly<Record<string, { stats?: Readonly<Record<string, unknown>> | undefined }>>,
): RunRow['counts'] => {
  const stats = checkers.stats?.stats
  if (stats === undefined) return undefined
  const numbers = Object.entries(stats).flatMap(([name, value]) =>
    typeof value === 'number' ? [[name, value] as const] : [],
  )
  const sum = (kind: string): number =>
    numbers.reduce((all, [name, value]) => (name.startsWith(`${kind}.`) ? all + value : all), 0)
  const { okPerSecond, ...named } = Object.fromEntries(numbers)
  const [p50Ms, p99Ms, maxMs] = ['p50', 'p99', 'max'].map((name) => named[`latencyMs.${name}`])
  return {
    ok: sum('ok'),
    fail: sum('fail'),
    info: sum('info'),
    ...omitUndefined({ okPerSecond, p50Ms, p99Ms, maxMs }),
  }
}

const makeDamagedRow = (folder: string, says: string): RunRow => ({
  id: basename(folder),
  startedAt: statSync(folder, { throwIfNoEntry: false })?.mtime.toISOString() ?? '',
  system: '',
  systemVersion: '',
  workload: '',
  faults: [],
  options: {},
  cluster: '',
  nodes: 0,
  seed: 0,
  timeLimitS: 0,
  rate: 0,
  concurrency: 0,
  schism: '',
  promised: '',
  outcome: 'damaged',
  says: printableLine(says, MAX_MESSAGE_LENGTH),
  anomalies: [],
})

/** The verdict's outcome, or `unfinished` if there is no verdict. */
export const toRowOutcome = (verdict: VerdictRecord | undefined): RunRow['outcome'] => verdict?.outcome ?? 'unfinished'
