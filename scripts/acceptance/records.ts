/** The committed results of `npm run acceptance`: one file for each part, with every attempt of each check. */
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { z } from 'zod'
import type { Check, Part } from './part.ts'
import { root } from './sources.ts'

export const RECORDS = join(root, 'corpus/acceptance')

const attempt = z.strictObject({
  passed: z.boolean(),
  /** When it began. */
  at: z.iso.datetime(),
  seconds: z.int().nonnegative(),
  /** As `describeCommit` gives it. */
  commit: z.string(),
  /** The digest of the engine. Old attempts have none; their commit is the one that recorded them. */
  engine: z.string().nullable(),
  /** The digest of the check's own inputs. */
  digest: z.string(),
  note: z.string(),
})
export type Attempt = z.infer<typeof attempt>

/** The attempts of each check, oldest first. */
const partRecord = z.record(z.string(), z.array(attempt).min(1))
export type PartRecord = z.infer<typeof partRecord>

export const readRecord = (part: string, folder = RECORDS): PartRecord => {
  const file = join(folder, `${part}.json`)
  return existsSync(file) ? partRecord.parse(JSON.parse(readFileSync(file, 'utf8'))) : {}
}

/** One attempt to a line, so that a diff shows only the new ones. */
const formatAttempts = (name: string, attempts: readonly Attempt[]): string =>
  `  ${JSON.stringify(name)}: [\n${attempts.map((one) => `    ${JSON.stringify(one)}`).join(',\n')}\n  ]`

/** Adds an attempt after the earlier ones, and drops the checks that no longer exist. */
export const addAttempt = (part: Part, check: Check, added: Attempt, folder = RECORDS): void => {
  const record = readRecord(part.name, folder)
  record[check.name] = [...(record[check.name] ?? []), added]
  const kept = part.checks.flatMap(({ name }) =>
    record[name] === undefined ? [] : [formatAttempts(name, record[name])],
  )
  const file = join(folder, `${part.name}.json`)
  mkdirSync(folder, { recursive: true })
  // The rename keeps the record whole if the process is killed.
  writeFileSync(`${file}.new`, `{\n${kept.join(',\n')}\n}\n`)
  renameSync(`${file}.new`, file)
}

export interface Status {
  readonly part: Part
  readonly check: Check
  /** A result is stale if it is of another engine, or of other inputs. */
  readonly state: 'missing' | 'stale' | 'passed' | 'failed'
  readonly last: Attempt | undefined
  /** The failed attempts with this engine and these inputs. */
  readonly failures: number
}

/** Compares the record of each check with the present code. @param engine the digest of the present engine */
export const readStatuses = (part: Part, engine: string, folder = RECORDS): readonly Status[] => {
  const record = readRecord(part.name, folder)
  return part.checks.map((check) => {
    const attempts = record[check.name] ?? []
    const current = attempts.filter((one) => one.engine === engine && one.digest === check.digest)
    const last = current.at(-1) ?? attempts.at(-1)
    const failures = current.filter(({ passed }) => !passed).length
    if (current.length === 0) return { part, check, state: last ? 'stale' : 'missing', last, failures }
    return { part, check, state: last!.passed ? 'passed' : 'failed', last, failures }
  })
}

/** Missing results come first. */
export const sortOldestFirst = (statuses: readonly Status[]): readonly Status[] =>
  statuses.toSorted((a, b) => (a.last?.at ?? '').localeCompare(b.last?.at ?? ''))
