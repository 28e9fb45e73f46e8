/**
 * A finding: a minimized run that breaks a promise, kept so that anybody can replay it. Its folder,
 * `FINDINGS/SYSTEM/NAME/`, has `plan.json` (the specification and the anomaly), the files of the run that showed it
 * (`run.json`, `history.jsonl`, `verdict.json`), `hunt.json` (how it was found), and `containers.json` if a simulated
 * finding was also run in containers.
 */

import { existsSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { z } from 'zod'
import { upgradeStoredRun } from './aliases.ts'
import { machine } from './machine.ts'
import { runSpec } from './run.ts'
import { FINDING_PLAN_FILE, files } from './store.ts'

const count = z.number().int().nonnegative()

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
  version: z.literal(1),
  /** The version of schism that produced the finding. A seed gives the same run only in the same version. */
  schism: z.string(),
  /**
   * On virtual time: the machine on which the seed gives the recorded history. Elsewhere, a replay also tries other
   * seeds.
   */
  exactOn: machine.exactOptional(),
  ...findingSpec.shape,
  /** The model that was promised, and the anomaly that breaks it. */
  violates: z.strictObject({
    model: z.string(),
    checker: z.string(),
    anomaly: z.string(),
    summary: z.string(),
    /** The types of the run's other anomalies, if it has any. */
    others: z.array(z.string()).exactOptional(),
  }),
})

/** The schema of a finding's `plan.json`: the specification of the run, and the anomaly that the run shows. */
export const findingPlan = z.preprocess(upgradeStoredRun, currentPlan)
export type FindingPlan = z.infer<typeof findingPlan>

/** The size of a run. `operations` counts the client operations of the main phase, in which faults are injected. */
const size = z.strictObject({ operations: count, episodes: count, nodes: count, clients: count })
export type RunSize = z.infer<typeof size>

/** The schema of `hunt.json`: how much searching the finding took, and the size of its run. */
export const huntRecord = z.strictObject({
  version: z.literal(1),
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
  version: z.literal(1),
  violations: count,
  runs: count,
})
export type ContainersRecord = z.infer<typeof containersRecord>

/** The names of a finding's files, beside a run's `history.jsonl` and `verdict.json`. */
export const findingFiles = {
  plan: FINDING_PLAN_FILE,
  hunt: 'hunt.json',
  containers: 'containers.json',
} as const

/** Whether this folder is a finding that was copied out of its store. */
export const isSavedFinding = (folder: string): boolean =>
  existsSync(join(folder, findingFiles.plan)) && !existsSync(join(folder, files.logs))

/** The sorted folders of all findings under a root, each `<system>/<name>`. Empty if the root does not exist. */
export const listFindings = (root: string): readonly string[] =>
  listSubfolders(root)
    .flatMap((system) => listSubfolders(join(root, system)).map((name) => join(root, system, name)))
    .filter((folder) => existsSync(join(folder, findingFiles.plan)))

/** The sorted names of a folder's subfolders. Empty if the folder does not exist. */
export const listSubfolders = (folder: string): readonly string[] =>
  existsSync(folder)
    ? readdirSync(folder, { withFileTypes: true })
        .filter((entry) => entry.isDirectory())
        .map(({ name }) => name)
        .toSorted()
    : []
