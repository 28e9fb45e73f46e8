/**
 * Merges the records of several shards. A missing shard is an error: its machine may have died, and its results are
 * unknown.
 */

import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { type CaseRecord, type CiRecord, ciFiles, concludeMatrix, readCiRecord } from '../../../results/ci/record.ts'
import { listSubfolders } from '../../../results/contracts/finding.ts'
import type { Reason } from '../../../results/contracts/outcome.ts'
import { storedVersions } from '../../../results/contracts/versions.ts'
import { omitUndefined } from '../../../results/defined.ts'
import { relativePath } from '../../../results/platform.ts'
import { shortenPath } from '../../../results/replay-command.ts'
import { UsageError } from '../../base/errors.ts'
import { mapStrings } from '../../base/foreign-text.ts'
import { deriveOutcomeFields } from './case-record.ts'
import { createRelocation } from './relocate.ts'

/** The record of one CI run or shard, and the folder that contains it. */
export interface StoredCiRecord {
  readonly folder: string
  readonly record: CiRecord
}

/** Reads the records in these folders or in their subfolders. @throws UsageError, StoreError */
export const readRecords = (folders: readonly string[]): readonly StoredCiRecord[] =>
  folders.flatMap((folder) => {
    const found = ['', ...listSubfolders(folder)]
      .map((name) => join(folder, name))
      .filter((one) => existsSync(join(one, ciFiles.record)))
    if (found.length === 0) throw new UsageError(`${folder}: found no ${ciFiles.record} in it or its subfolders`)
    return found.map((one) => ({ folder: one, record: readCiRecord(join(one, ciFiles.record)) }))
  })

/** Merges records. @param folder the folder of the merged record */
export const mergeRecords = (all: readonly StoredCiRecord[], folder: string): CiRecord => {
  const records = all.map(({ record }) => record)
  const [first] = records
  if (first === undefined) throw new UsageError('nothing to merge')
  const cases = numberDuplicates(all.flatMap((stored) => collectCases(stored, folder)))
  const configs = [...new Set(records.map(({ config }) => config))]
  const byConfig = configs.map((config) => records.filter((record) => record.config === config))
  const problems = [...records.flatMap((record) => record.problems), ...byConfig.flatMap(findGaps)]
  const matrix = byConfig.reduce((sum, parts) => sum + Math.max(...parts.map((one) => one.matrix)), 0)
  const needed = records.flatMap(({ neededMs }) => neededMs ?? [])
  return {
    version: storedVersions.ci,
    schism: first.schism,
    startedAt: records.map(({ startedAt }) => startedAt).toSorted()[0]!,
    tookMs: Math.max(...records.map(({ tookMs }) => tookMs)),
    host: [...new Set(records.map(({ host }) => host))].join(' '),
    config: configs.join(' '),
    output: shortenPath(folder),
    ...(first.budgetMs === undefined ? {} : { budgetMs: first.budgetMs }),
    ...(needed.length === 0 ? {} : { neededMs: Math.max(...needed) }),
    ...concludeMatrix(matrix, cases, problems),
  }
}

/**
 * Returns the cases as they are once `gatherFiles` has copied their files to another folder. Results and exit codes are
 * recomputed from the outcomes.
 */
const collectCases = ({ folder: from, record }: StoredCiRecord, folder: string): readonly CaseRecord[] => {
  const move = (path: string | undefined): string | undefined =>
    path?.startsWith('../') ? relativePath(folder, resolve(from, path)) : path
  const relocate = createRelocation(record.output, folder)
  return record.cases.map((one) => {
    const { command, says, detail, excuses } = one
    const findings = one.findings?.map((finding) => ({
      ...finding,
      says: relocate(finding.says),
      ...(finding.copy !== undefined && { file: shortenPath(resolve(folder, finding.copy)) }),
    }))
    return {
      ...one,
      ...deriveOutcomeFields(one),
      ...mapStrings({ command, says, ...omitUndefined({ detail, excuses }) }, relocate),
      ...omitUndefined({
        run: move(one.run),
        page: move(one.page),
        findings,
      }),
    }
  })
}

/** Appends a number to duplicate case names, which occur if a shard ran twice. No case is dropped. */
const numberDuplicates = (cases: readonly CaseRecord[]): readonly CaseRecord[] => {
  const times = new Map<string, number>()
  return cases.map((one) => {
    const nth = (times.get(one.name) ?? 0) + 1
    times.set(one.name, nth)
    return nth === 1 ? one : { ...one, name: `${one.name} (${nth})` }
  })
}

/** Checks that the shards of one configuration belong to the same matrix and cover all of it. Returns the problems. */
const findGaps = (parts: readonly CiRecord[]): readonly Reason[] => {
  const { config, matrix } = parts[0]!
  const gap = (what: string): Reason => ({ code: 'infrastructure', message: `${config}: ${what}` })
  const matrices = parts.map((one) => [one.matrix, one.matrixDigest, one.shard?.of].join())
  if (new Set(matrices).size > 1)
    return [gap('the shards are of different matrices, so some tests may be in none of them')]
  const of = parts[0]!.shard?.of ?? 1
  const there = new Set(parts.map(({ shard }) => shard?.index ?? 1))
  const gone = Array.from({ length: of }, (_, nth) => nth + 1).filter((nth) => !there.has(nth))
  if (gone.length > 0) return gone.map((nth) => gap(`shard ${nth} of ${of} is missing, so its results are unknown`))
  const { size } = new Set(parts.flatMap(({ cases }) => cases.map(({ name }) => name)))
  return size < matrix ? [gap(`the shards have only ${size} of ${matrix} tests`)] : []
}
