/**
 * A finding: a minimized run that breaks a promise, kept so that anybody can check it. It is one file,
 * `FINDINGS/SYSTEM/NAME.json`. The finding of a seeded bug is a folder, as all were before: beside `plan.json`, it has
 * the files of its run, `hunt.json` (how it was found), and `containers.json` if it was also run in containers.
 */

import { existsSync, readdirSync } from 'node:fs'
import { basename, join } from 'node:path'
import { z } from 'zod'
import { FINDING_PLAN_FILE, files, isFileOfRun } from '../store.ts'
import { causeSchema } from './cause.ts'
import { withMigration } from './migrations.ts'
import { runSpec } from './run.ts'
import { storedVersions } from './versions.ts'

const count = z.number().int().nonnegative()
const reason = z.string('expected a reason').trim().min(1, 'expected a reason')
const MAX_MEASURED = 100_000

/**
 * The part of a run's specification that a finding stores. Fault parameters are omitted: the schedule has the faults.
 */
export const findingSpec = runSpec
  .omit({
    variables: true,
    faults: true,
    template: true,
    faultIntervalS: true,
    quietTimeS: true,
    expect: true,
  })
  .extend({ backend: runSpec.shape.backend.exactOptional() })

const currentPlan = z.strictObject({
  version: z.literal(storedVersions.finding),
  /** The version of schism that produced the finding. A seed gives the same run only in the same version. */
  schism: z.string(),
  /** Why the team lives with this bug for now. With it, the bug neither fails a job nor ends a hunt. */
  known: reason.exactOptional(),
  /** Why the team lets a check pass that neither sees the bug nor has evidence that it is gone. */
  acceptNotSeen: reason.exactOptional(),
  /** How many of its variants showed the bug when it was saved. A check that cannot prove a fix needs this. */
  measured: z
    .strictObject({ violations: count.max(MAX_MEASURED), runs: count.max(MAX_MEASURED) })
    .refine(({ violations, runs }) => violations <= runs, 'expected no more violations than runs')
    .exactOptional(),
  /** The faults to which its hunt was limited. A check of the finding keeps to them. */
  hunted: z
    .strictObject({ faults: z.array(z.string()).exactOptional(), withoutFaults: z.array(z.string()).exactOptional() })
    .exactOptional(),
  ...findingSpec.shape,
  /** The model that was promised, and the anomaly that breaks it. */
  violates: z.strictObject({
    model: z.string(),
    checker: z.string(),
    anomaly: z.string(),
    summary: z.string(),
    cause: causeSchema.exactOptional(),
    /** The types of the run's other anomalies, if it has any. */
    others: z.array(z.string()).exactOptional(),
  }),
})

/** The schema of a finding's `plan.json`: the specification of the run, and the anomaly that the run shows. */
export const findingPlan = withMigration('finding', currentPlan)
export type FindingPlan = z.infer<typeof findingPlan>

/** The size of a run. `operations` counts the client operations of the main phase, in which faults are injected. */
const size = z.strictObject({ operations: count, episodes: count, nodes: count, clients: count })
export type RunSize = z.infer<typeof size>

/** The schema of `hunt.json`: how much searching the finding took, and the size of its run. */
export const huntRecord = z.strictObject({
  version: z.literal(storedVersions.huntRecord),
  runs: count.describe('runs until the violation'),
  seed: z.number().int().describe('seed of the run with the violation'),
  huntS: z.number().describe('duration of the search, s'),
  shrinkS: z.number().describe('duration of the minimization, s'),
  runsAMinute: z.number(),
  before: size.describe('size of the run before the minimization'),
  after: size.describe('size of the minimized run'),
})
export type HuntRecord = z.infer<typeof huntRecord>

/** `containers.json`: how often the same plan led to a violation in containers. */
export const containersRecord = z.strictObject({
  version: z.literal(storedVersions.containers),
  violations: count,
  runs: count,
})

/** The names of a finding's files, beside a run's `history.jsonl` and `verdict.json`. */
export const findingFiles = {
  plan: FINDING_PLAN_FILE,
  hunt: 'hunt.json',
  containers: 'containers.json',
  /** Lies beside the findings of a reference system, and counts the runs of its correct build. */
  correct: 'correct.json',
} as const

/** Whether this folder is a finding that was copied out of its store. */
export const isSavedFinding = (folder: string): boolean =>
  existsSync(join(folder, findingFiles.plan)) && !existsSync(join(folder, files.logs))

const isPartOfFinding = (path: string): boolean =>
  existsSync(join(path, '..', findingFiles.plan)) &&
  (isFileOfRun(path) || Object.values<string>(findingFiles).includes(basename(path)))

/** The sorted paths of all findings in a folder and in its subfolders. Empty if the folder does not exist. */
export const listFindings = (root: string): readonly string[] =>
  (existsSync(root) ? ['.', ...listSubfolders(root)] : [])
    .flatMap((system) => readdirSync(join(root, system)).map((name) => join(root, system, name)))
    .filter(
      (path) => existsSync(locatePlan(path)) && (path === join(root, findingFiles.plan) || !isPartOfFinding(path)),
    )
    .filter((path) => basename(path) !== findingFiles.correct)
    .toSorted()

/** @param finding a file or a folder */
export const locatePlan = (finding: string): string =>
  finding.endsWith('.json') ? finding : join(finding, findingFiles.plan)

/** The folder of findings that commands use unless they are given another. */
export const DEFAULT_FINDINGS = 'findings'

/** What a hunt or a check has shown about a finding. */
export const findingStatus = z.object({
  state: z
    .enum(['new', 'open', 'moved', 'other', 'known', 'fixed', 'gone', 'unknown'])
    .describe(
      '`open`: its exact plan shows it; `moved`: another run does; `other`: the search has met another violation; ' +
        '`fixed`: a search of its calls has ended clean; `gone`: not seen, with evidence or by `acceptNotSeen`',
    ),
  says: z.string().describe('what was found, or what was searched'),
  file: z.string().exactOptional(),
})
export type FindingStatus = z.infer<typeof findingStatus>
export type FindingState = FindingStatus['state']

/** The sorted names of a folder's subfolders. Empty if the folder does not exist. */
export const listSubfolders = (folder: string): readonly string[] =>
  existsSync(folder)
    ? readdirSync(folder, { withFileTypes: true })
        .filter((entry) => entry.isDirectory())
        .map(({ name }) => name)
        .toSorted()
    : []
