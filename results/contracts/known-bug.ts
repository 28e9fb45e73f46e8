/**
 * A publicly known bug of a real system: how to reproduce it, and the recorded results. Each is a file in
 * `corpus/known-bugs/`. A file with a `schedule` can also be passed to `--plan`.
 */

import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { z } from 'zod'
import { omitUndefined } from '../defined.ts'
import { decodeText } from '../utf8.ts'
import { type BackendName, backendTraits } from './backends.ts'
import { parameterValues } from './parameter-values.ts'
import type { RunParameters } from './run-parameters.ts'
import { schedule } from './schedule.ts'

/** The results of several runs against one version. */
export const versionResult = z.strictObject({
  runs: z.int().nonnegative(),
  violations: z.int().nonnegative().describe('runs that showed the anomaly'),
  foundS: z.number().exactOptional().describe('from the first call to the end of the proof, median, s'),
  summary: z.string().exactOptional().describe('the anomaly in one sentence'),
  problem: z.string().exactOptional().describe('what kept a run from a verdict'),
})

const recording = z.strictObject({
  /** The date of the recording. */
  on: z.string(),
  affected: versionResult,
  control: versionResult.exactOptional(),
})

const options = z.record(z.string(), z.string())

/**
 * The run parameters of a known bug. Defaults are not filled in, so that the command that reproduces the bug stays
 * short.
 */
const parameters = z
  .record(z.string(), z.json())
  .refine(
    (given) => parameterValues.strict().safeParse({ seed: 1, ...given }).success,
    'expected parameters of a run',
  ) as z.ZodType<Partial<RunParameters>>

export const knownBug = z.strictObject({
  version: z.literal(1),
  system: z.string(),
  /** The symptom that clients see. */
  title: z.string(),
  /** Where the bug was reported, such as an issue: `owner/repository#1`. */
  source: z.string(),
  /** The versions that fixed the bug. */
  fixedIn: z.string(),
  /** Set if the vendor describes this behaviour, so that it breaks no promise. */
  isDocumented: z.literal(true).exactOptional(),
  /**
   * The `affected` version has the bug; the `control` version does not. There is no control if no version or option
   * avoids it.
   */
  affected: z.string(),
  control: z.string().exactOptional(),
  /** The run parameters (except the version) and the system and workload options that reproduce the bug. */
  parameters,
  options: options.exactOptional(),
  /** Further options that avoid the bug. The control run uses them if no fixed version is packaged. */
  workaround: options.exactOptional(),
  anomaly: z.string(),
  recorded: recording.exactOptional(),
  /**
   * The same bug with `--backend virtual-time`. The supervisor has other faults than containers, so it may need its own
   * plan.
   */
  virtualTime: z
    .strictObject({
      recorded: recording.exactOptional(),
      /** A seed that shows the bug, if seed 1 does not. */
      seed: z.int().positive().exactOptional(),
      schedule: schedule.exactOptional(),
    })
    .exactOptional(),
  schedule: schedule.exactOptional(),
})
export type KnownBug = z.infer<typeof knownBug>

/**
 * Specifies the run that reproduces the bug. With `isControl`, specifies the same run on the version without the bug.
 */
export const buildKnownBugSpec = (bug: KnownBug, isControl: boolean, backend?: BackendName) => {
  const variant = backend && backendTraits[backend].isDeterministic ? bug.virtualTime : undefined
  return {
    system: bug.system,
    ...bug.parameters,
    // A violation of the control has another cause.
    ...(!isControl && { title: { text: bug.title, anomaly: bug.anomaly } }),
    seed: variant?.seed ?? 1,
    systemVersion: (isControl && bug.control) || bug.affected,
    options: { ...bug.options, ...(isControl && bug.workaround) },
    ...omitUndefined({ schedule: variant?.schedule ?? bug.schedule }),
  }
}

const formatOptions = (given: KnownBug['options'] = {}): readonly string[] =>
  Object.entries(given).flatMap(([name, value]) => ['--option', `${name}=${value}`])

/** Describes the setup that does not have the bug: the control version, plus any workaround options. */
export const describeControl = ({ control = 'none', workaround }: KnownBug): string =>
  workaround === undefined ? control : `${control} with ${formatOptions(workaround).join(' ')}`

const SUFFIX = '.json'

/** All known bugs in a folder, sorted by name. @throws if a file does not match the schema */
export const readKnownBugs = (folder: string): ReadonlyMap<string, KnownBug> =>
  new Map(
    readdirSync(folder)
      .filter((file) => file.endsWith(SUFFIX))
      .toSorted((a, b) => a.localeCompare(b, 'en', { numeric: true }))
      .map((file) => [
        file.slice(0, -SUFFIX.length),
        knownBug.parse(JSON.parse(decodeText(readFileSync(join(folder, file))))),
      ]),
  )
