/** The committed results of `npm run acceptance`: one file for each part, with one entry for each check. */
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { z } from 'zod'
import type { Check, Part } from './part.ts'
import { root } from './sources.ts'

export const RECORDS = join(root, 'corpus/acceptance')

const entry = z.strictObject({
  passed: z.boolean(),
  on: z.iso.date(),
  seconds: z.int().nonnegative(),
  /** The digest of the files that the check was run with. */
  digest: z.string(),
  note: z.string(),
})
export type Entry = z.infer<typeof entry>

const partRecord = z.record(z.string(), entry)
export type PartRecord = z.infer<typeof partRecord>

export const readRecord = (part: string, folder = RECORDS): PartRecord => {
  const file = join(folder, `${part}.json`)
  return existsSync(file) ? partRecord.parse(JSON.parse(readFileSync(file, 'utf8'))) : {}
}

/** Adds one result, and drops the results of checks that no longer exist. */
export const writeEntry = (part: Part, check: Check, added: Entry, folder = RECORDS): void => {
  const record = { ...readRecord(part.name, folder), [check.name]: added }
  const kept = part.checks.flatMap(({ name }) => (name in record ? [[name, record[name]]] : []))
  const file = join(folder, `${part.name}.json`)
  mkdirSync(folder, { recursive: true })
  // The rename keeps the record whole if the process is killed.
  writeFileSync(`${file}.new`, `${JSON.stringify(Object.fromEntries(kept), null, 2)}\n`)
  renameSync(`${file}.new`, file)
}

export type State = 'missing' | 'stale' | 'passed' | 'known failure' | 'failed'

export const findState = (check: Check, record: PartRecord): State => {
  const found = record[check.name]
  if (found === undefined) return 'missing'
  if (found.digest !== check.digest) return 'stale'
  if (found.passed) return 'passed'
  return check.knownFailure === undefined ? 'failed' : 'known failure'
}

/** The checks that keep a part from being accepted. */
export const listOpenChecks = (part: Part, record: PartRecord): readonly Check[] => {
  const having = (...states: readonly State[]): readonly Check[] =>
    part.checks.filter((check) => states.includes(findState(check, record)))
  const isTolerated = having('failed').length <= (part.mayFail ?? 0)
  return isTolerated ? having('missing', 'stale') : having('missing', 'stale', 'failed')
}
