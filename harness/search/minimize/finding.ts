/** Stores a minimized run as a finding: a file from which it can be checked. */

import { cpSync, existsSync, mkdirSync, readFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { basename, dirname, isAbsolute, join } from 'node:path'
import { type FindingPlan, findingFiles, findingSpec, type HuntRecord } from '../../../results/contracts/finding.ts'
import { INVARIANT_PREFIX } from '../../../results/contracts/outcome.ts'
import type { FoundAnomaly, RunRecord, VerdictRecord } from '../../../results/contracts/run.ts'
import { mapUserFiles } from '../../../results/contracts/user-system.ts'
import { storedVersions } from '../../../results/contracts/versions.ts'
import { omitUndefined } from '../../../results/defined.ts'
import { relativePath } from '../../../results/platform.ts'
import { formatReplayCommand } from '../../../results/replay-command.ts'
import { files, withFileError, writeAtomically, writeRun, writeVerdict } from '../../../results/store.ts'
import type { Catalog } from '../../base/catalog.ts'
import { computeDigest } from '../../base/digest.ts'
import { EnvironmentError } from '../../base/errors.ts'
import { mapStrings } from '../../base/foreign-text.ts'
import { version } from '../../base/version.ts'
import { describeResult, type Executor, type RunResult } from '../../executor/executor.ts'
import { readFinding } from '../../run/request.ts'
import { describeCause } from '../guard/symptoms.ts'
import { measureRunSize } from './size.ts'
import type { Violation } from './violation.ts'

/** The runs and the time, ms, that a search needed to find a violation. */
export interface SearchEffort {
  readonly runs: number
  readonly tookMs: number
}

/** A minimized run in the store. */
export interface Finding extends Required<Pick<RunResult, 'run' | 'verdict' | 'folder' | 'report'>> {
  readonly plan: FindingPlan
  readonly record: HuntRecord
  /** The path of the copy in the findings folder, if there is one. */
  readonly savedTo?: string
}

interface Minimized {
  readonly first: Violation
  readonly smallest: Violation
  readonly shrinkMs: number
  readonly measured: FindingPlan['measured'] | undefined
  /** The messages of the nearest run without a violation, unless the report of `smallest` shows them already. */
  readonly passingLog?: string | undefined
}

export interface StoreOptions {
  readonly catalog: Catalog
  readonly executor: Executor
  /** How the violation was found. */
  readonly effort: SearchEffort
  /** A folder of findings to which to add this one, or the file of a finding that it replaces. */
  readonly findings?: string | undefined
  readonly hunted?: FindingPlan['hunted'] | undefined
}

/**
 * Writes the finding into its run's folder, and copies it to the findings folder, if any. An in-memory run has no
 * files, so it is executed again, even after an interrupt.
 * @throws StoreError, EnvironmentError if it cannot be stored
 */
export const storeFinding = async (
  { first, smallest, shrinkMs, measured, passingLog }: Minimized,
  { executor, catalog, effort, findings, hunted }: StoreOptions,
): Promise<Finding> => {
  const result =
    smallest.result.folder === undefined || passingLog !== undefined
      ? await executor.run(
          { kind: 'replay', spec: smallest.run, keep: 'always', passingLog },
          new AbortController().signal,
        )
      : smallest.result
  const { run, verdict, folder, report } = result
  if (!run || !folder || !report || verdict.outcome !== 'violation')
    throw new EnvironmentError(`the minimized run could not be stored: ${describeResult(result)}`)
  const cause = describeCause(smallest, smallest.anomaly, catalog)
  const plan = { ...makeFinding(run, { ...smallest.anomaly, cause }, verdict), ...omitUndefined({ hunted, measured }) }
  const record: HuntRecord = {
    version: 1,
    runs: effort.runs,
    seed: first.run.seed,
    huntS: Math.round(effort.tookMs / 100) / 10,
    shrinkS: Math.round(shrinkMs / 100) / 10,
    runsAMinute: Math.round((effort.runs / Math.max(1, effort.tookMs)) * 60_000),
    before: measureRunSize(first),
    after: measureRunSize(smallest),
  }
  writeAtomically(folder, findingFiles.plan, formatPlan(plan))
  writeAtomically(folder, findingFiles.hunt, `${JSON.stringify(record, null, 2)}\n`)
  const finding = { run, verdict, folder, report, plan, record }
  if (findings === undefined) return finding
  const savedTo = findings.endsWith('.json') ? findings : locateFinding(join(findings, plan.system), plan)
  if (savedTo.endsWith('.json')) writeFinding(plan, savedTo)
  else copyFinding(finding, savedTo)
  return { ...finding, savedTo }
}

/** Writes a finding for version control, without the paths of this host. An update of a known bug stays known. */
const writeFinding = (plan: FindingPlan, path: string): void => {
  const old = existsSync(path) ? readFinding(path) : undefined
  const nameRule = ({ system, violates }: FindingPlan) => `${system} ${violates.checker} ${violates.anomaly}`
  const { known, hunted } = { ...(old && nameRule(old) === nameRule(plan) && old), ...plan }
  const shorten = (text: string): string => text.replaceAll(`${process.cwd()}/`, '').replaceAll(`${homedir()}/`, '~/')
  const changes = { ...mapUserFiles(plan, toSharedPath), ...omitUndefined({ known, hunted }) }
  withFileError(path, 'cannot be written', () => mkdirSync(dirname(path), { recursive: true }))
  writeAtomically(
    dirname(path),
    basename(path),
    formatPlan({ ...plan, ...changes, violates: mapStrings(plan.violates, shorten) }),
  )
}

/** These are the same on other hosts. */
const SYSTEM_PATH = /^\/(usr|bin|sbin|etc|dev)\//

const toSharedPath = (word: string): string => {
  if (!isAbsolute(word) || SYSTEM_PATH.test(word)) return word
  const path = relativePath(process.cwd(), word)
  return `./${path.startsWith('../..') ? basename(word) : path}`
}

/** Creates the plan that replays a run. */
export const makeFinding = (
  run: RunRecord,
  { checker, type, summary, cause = {} }: FoundAnomaly,
  { anomalies }: VerdictRecord,
): FindingPlan => {
  const others = [...new Set(anomalies.map((one) => one.type))].filter((one) => one !== type)
  const { schedule, ...spec } = findingSpec.parse(run)
  const violates = { model: run.claim.model, checker, anomaly: type, summary, cause }
  return {
    version: storedVersions.finding,
    schism: version,
    ...spec,
    violates: { ...violates, ...(others.length > 0 && { others }) },
    schedule,
  }
}

/** Whether the finding is from a build with a seeded bug, and not from a correct build that was fixed later. */
export const hasSeededBug = ({ options }: FindingPlan): boolean => options.bug !== undefined && options.bug !== 'none'

/** A seeded bug has a folder, which belongs to the first of its findings. */
const locateFinding = (folder: string, plan: FindingPlan): string => {
  const file = join(folder, nameFinding(plan))
  if (!hasSeededBug(plan)) return file
  const own = join(folder, plan.options.bug!)
  const stored = join(own, findingFiles.plan)
  return existsSync(stored) && readFileSync(stored, 'utf8') !== formatPlan(plan) ? file : own
}

/** @example 'each-order-is-charged-once-3fa2.json' */
const nameFinding = (plan: FindingPlan): string => {
  const { checker, anomaly } = plan.violates
  const rule = checker.startsWith(INVARIANT_PREFIX)
    ? checker.slice(INVARIANT_PREFIX.length)
    : `${plan.workload} ${anomaly}`
  const words = rule.slice(0, 60).match(/[\p{L}\d]+/gu) ?? []
  return `${[...words, computeDigest(JSON.stringify([plan.seed, plan.schedule])).slice(0, 4)].join('-')}.json`
}

/** Formats JSON with the broken rule first and one episode or call per line, so that it is easy to read and edit. */
export const formatPlan = ({ known, acceptNotSeen, violates, measured, schedule, ...around }: FindingPlan): string => {
  const lists = Object.entries(schedule).map(([name, value]) =>
    Array.isArray(value) && value.length > 0
      ? `    "${name}": [\n${value.map((one) => `      ${JSON.stringify(one)}`).join(',\n')}\n    ]`
      : `    "${name}": ${JSON.stringify(value)}`,
  )
  const before = JSON.stringify({ known, acceptNotSeen, violates, measured, ...around }, null, 2).slice(0, -2)
  return `${before},\n  "schedule": {\n${lists.join(',\n')}\n  }\n}\n`
}

/** Copies a finding's files from its run's folder, leaving out this host's paths. @throws StoreError */
const copyFinding = ({ folder, run, verdict }: Pick<Finding, 'folder' | 'run' | 'verdict'>, to: string): void => {
  withFileError(to, 'cannot be written', () => {
    mkdirSync(to, { recursive: true })
    for (const name of [findingFiles.plan, findingFiles.hunt, files.history]) cpSync(join(folder, name), join(to, name))
  })
  // The values of variables may be secret, and a finding is meant for version control.
  const { variables: _, ...shared } = run
  writeRun(to, { ...shared, command: formatReplayCommand(to) })
  writeVerdict(to, { ...verdict, input: files.history })
}
