/**
 * A finding: a run made small that breaks a promise, kept so that anybody can play it again. Its folder,
 * `corpus/findings/<system>/<name>/`, has `plan.json` (all that the run follows from), `history.jsonl` and
 * `verdict.json` (what was seen, and what the checkers made of it), `hunt.json` (how it was found), and
 * `containers.json` where it was played in containers as well.
 */
import { existsSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { z } from 'zod'
import { machinePlan } from './machine.ts'
import { runSpec } from './run-spec.ts'
import { schedule } from './schedule.ts'

const count = z.number().int().nonnegative()

/** The parameters that a finding keeps: its schedule says which faults there are, and it is played on any cluster. */
export const findingSpec = runSpec.omit({
  faults: true,
  template: true,
  cluster: true,
  expect: true,
})

/** `plan.json`, as `--plan` reads it: the schedule with its client calls, and what stands around them. */
export const findingPlan = z.strictObject({
  version: z.literal(1),
  /** The version of schism that found it: what a seed leads to is the same in the same version. */
  schism: z.string(),
  system: z.string(),
  /** Options of the system and of the workload, every default spelt out. */
  options: z.record(z.string(), z.string()),
  ...findingSpec.shape,
  workload: z.string(),
  nodes: z.int().positive(),
  /** What the run shows: the model that was promised, and the anomaly that says it was not kept. */
  violates: z.strictObject({
    model: z.string(),
    checker: z.string(),
    anomaly: z.string(),
    summary: z.string(),
  }),
  /** A user's own system as the command line gives it. */
  words: z.array(z.string()).readonly().exactOptional(),
  /** Present if it was found in the deterministic machine, which is then where it is replayed. */
  machine: machinePlan.exactOptional(),
  schedule,
})
export type FindingPlan = z.infer<typeof findingPlan>

/** How large a run is. `operations` are those of clients while faults come and go. */
const size = z.strictObject({ operations: count, episodes: count, nodes: count, clients: count })
export type RunSize = z.infer<typeof size>

/** `hunt.json`: the effort of the search, and the size of the run. */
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
  plan: 'plan.json',
  hunt: 'hunt.json',
  containers: 'containers.json',
} as const

/** The folders of all findings under a root, each `<system>/<name>`, sorted. Empty for a root that is none. */
export const listFindings = (root: string): readonly string[] =>
  foldersOf(root)
    .flatMap((system) => foldersOf(join(root, system)).map((name) => join(root, system, name)))
    .filter((folder) => existsSync(join(folder, findingFiles.plan)))

/** The names of the folders in a folder, sorted; none where there is no such folder. */
export const foldersOf = (folder: string): readonly string[] =>
  existsSync(folder)
    ? readdirSync(folder, { withFileTypes: true })
        .filter((entry) => entry.isDirectory())
        .map(({ name }) => name)
        .toSorted()
    : []
