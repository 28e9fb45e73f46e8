/**
 * The record of a hunt, `results/runs/pages/ID.json`. It holds everything that the hunt's page `ID.html` shows.
 * `schism serve` renders the page from this record, because a stored page is untrusted.
 */

import { existsSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { z } from 'zod'
import { readJson } from '../archive/read-json.ts'
import { storeFolders, withFileError } from '../store.ts'
import { usedExcuses } from './excuses.ts'
import { withMigration } from './migrations.ts'
import { outcomes } from './outcome.ts'
import { judgedRule } from './rules.ts'
import { storedVersions } from './versions.ts'

const count = z.int().nonnegative()
const runId = z.string().regex(/^[A-Za-z0-9][\w.-]*$/)

export const huntFinding = z.object({
  id: z.string(),
  anomalies: z.array(z.string()).describe('anomalies of the minimized run'),
  faults: z.array(z.string()).describe('faults of the minimized run'),
  count: count.describe('runs that showed it'),
  run: runId.describe('id of the minimized run in the store'),
})

const unminimizedViolation = huntFinding.pick({ anomalies: true, faults: true }).extend({
  seed: z.number(),
  summary: z.string(),
  replay: z.string(),
  shrink: z.string(),
  /** Absent if the run has no report. */
  run: runId.exactOptional(),
})
export type UnminimizedViolation = z.infer<typeof unminimizedViolation>

/** The results of a case, worst first. `known`: a known finding explains its violation. */
export const marks = ['broken', 'known', 'undecided', 'survived', 'untried'] as const
export type Mark = (typeof marks)[number]

const cell = z.object({
  counts: z.partialRecord(z.enum(marks), count),
  /** The findings of its broken cases. A violation that was not minimized leads to its own run. */
  links: z.array(z.object({ text: z.string(), run: runId })),
})
export type MapCell = z.infer<typeof cell>

const table = z.object({
  title: z.string(),
  caption: z.string(),
  columns: z.array(z.string()),
  rows: z.array(z.object({ label: z.string(), cells: z.array(cell.nullable()) })),
})
export type MapTable = z.infer<typeof table>

const huntPage = z.object({
  version: z.literal(storedVersions.huntPage),
  system: z.string(),
  command: z.string(),
  updatedAt: z.iso.datetime(),
  /** While it runs: the hunt's process, and the time of its last sign of life. */
  controller: z.string().exactOptional(),
  aliveAt: z.iso.datetime().exactOptional(),
  outcome: z.enum([...outcomes, 'running']),
  headline: z.string(),
  totals: z.string(),
  /** Why the outcome is not valid, and whether more time would help. */
  remarks: z.array(z.string()),
  levels: z.array(z.object({ text: z.string(), done: count, total: count })),
  findings: z.array(huntFinding.extend({ summary: z.string(), replay: z.string() })),
  /** The violations that no finding explains yet. The list has only the first of many. */
  unminimized: z.object({ listed: z.array(unminimizedViolation).readonly(), total: count }).exactOptional(),
  tables: z.array(table),
  rules: z.array(judgedRule),
  excuses: usedExcuses.exactOptional(),
  /** The lines of the console's report on coverage. */
  coverage: z.array(z.string()),
  /** Present while a hunt with a queue runs. */
  workers: z.array(z.object({ name: z.string(), schism: z.string(), runs: count, now: z.string() })).optional(),
})
export type HuntPage = z.infer<typeof huntPage>

export const locatePages = (store: string): string => join(store, storeFolders.pages)

/** The IDs of a store's hunts, newest first. */
export const listHuntIds = (store: string): readonly string[] => {
  const folder = locatePages(store)
  if (!existsSync(folder)) return []
  return withFileError(folder, 'cannot be read', () => readdirSync(folder, { withFileTypes: true }))
    .flatMap((entry) => (entry.isFile() && /^(\w[\w-]*)\.json$/.exec(entry.name)?.[1]) || [])
    .toSorted()
    .toReversed()
}

/** @throws StoreError if the record is damaged */
export const readHuntPage = (store: string, id: string): HuntPage =>
  readJson(join(locatePages(store), `${id}.json`), withMigration('huntPage', huntPage))
