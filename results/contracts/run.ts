/**
 * The records in a run's folder: `run.json` (everything needed to repeat the run), `history.jsonl` (every event,
 * appended as it happens), `verdict.json` (the checkers' results), `executed.json` (the faults as they were injected),
 * `report.html`, and `logs/<node>.log`. The verdict can be recomputed from the first two alone.
 */

import { z } from 'zod'
import type { Witness } from '../../checkers/strong-consistency/linearizable/witness.ts'
import type { verdictRecord } from '../archive/verdict.ts'
import { backendNames } from './backends.ts'
import { parameterValues } from './parameter-values.ts'
import { schedule } from './schedule.ts'
import { userSystem } from './user-system.ts'
import { storedVersions } from './versions.ts'

/** Everything that determines a run, as plain data. Any process on any machine can execute it. */
export const runSpec = z.object({
  system: z.string().describe('name in "schism list"; for your own system, its name in results'),
  userSystem: userSystem.exactOptional().describe('your own system'),
  variables: z
    .record(z.string(), z.string().nullable())
    .exactOptional()
    .describe('environment variables that its compose file uses; null: the value may be secret'),
  ...parameterValues.shape,
  assertions: parameterValues.shape.assertions.unwrap(),
  backend: z.enum(backendNames),
  workload: z.string(),
  workloadFile: z.string().exactOptional().describe('file of your own workload'),
  plugIns: z.array(z.string()).exactOptional().describe('further files with your own plug-ins'),
  checkers: z.array(z.string()).exactOptional().describe('your own checkers that judge the run'),
  nodes: parameterValues.shape.nodes.unwrap(),
  options: z.record(z.string(), z.string()).describe('options of the system and the workload, defaults included'),
  hasOwnSettle: z.literal(true).exactOptional().describe('the option settle differs from that of the test file'),
  schedule,
  title: z
    .object({ text: z.string(), anomaly: z.string().exactOptional() })
    .exactOptional()
    .describe('headline of a known bug or a plan, and the type of the anomaly that it describes'),
})
export type RunSpec = z.infer<typeof runSpec>

/** The fields of a `RunSpec` that determine which system, workload and plug-in code to load. */
export type SystemSpec = Pick<RunSpec, 'system' | 'userSystem' | 'variables' | 'workloadFile' | 'plugIns'>

/** `run.json`: a specification, the values derived from it, and when and where it was executed. */
export const runRecord = z.object({
  version: z.literal(storedVersions.run),
  id: z.string(),
  /** ISO 8601 wall-clock time of the start. */
  startedAt: z.string(),
  /** ISO 8601 wall-clock time of the history's time zero, when the clients started. Absent in simulations. */
  clockOrigin: z.string().optional(),
  /** The exact command that repeats the run. */
  command: z.string(),
  ...runSpec.shape,
  systemVersion: z.string(),
  /** The nodes, and the helpers that clients connect to. */
  members: z.array(
    z.object({
      name: z.string(),
      role: z.string(),
      serves: z.boolean(),
      service: z.string().exactOptional(),
    }),
  ),
  /** The promise that is checked: the vendor's claim for the data type, or the `promise` parameter. */
  claim: z.object({
    model: z.string(),
    withoutLoss: z.string().exactOptional(),
    timestampOrder: z
      .enum(['session', 'replica'])
      .exactOptional()
      .describe('scope in which last-writer-wins timestamps must rise'),
    says: z.string(),
  }),
  /** How soon after the last fault the system must serve again; absent if the system makes no such promise. */
  progress: z.object({ withinMs: z.number().positive() }).optional(),
  /** Versions and machine: schism, node, engine, kernel, cpus, image and its digest, … */
  environment: z.record(z.string(), z.string()),
})
export type RunRecord = z.infer<typeof runRecord>

/** The verdict on one input: an element of `results` in `schism check --json`, and `verdict.json`. */
export type VerdictRecord = DeepReadonly<Omit<z.infer<typeof verdictRecord>, 'witness'>> & {
  readonly witness?: Witness
}

/** An anomaly with the checker that found it. */
export type FoundAnomaly = VerdictRecord['anomalies'][number]

/**
 * The strongest consistency levels that a history satisfies and the weakest that it violates, each as text for display.
 */
export type Placement = NonNullable<VerdictRecord['placement']>

type DeepReadonly<T> = { readonly [K in keyof T]: DeepReadonly<T[K]> }
