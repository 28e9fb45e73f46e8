/**
 * A case is one run or one hunt of the matrix. All cases are planned before the first one starts, so that an impossible
 * case is reported at once, and not after half an hour.
 */

import type { BackendName } from '../../../results/contracts/backends.ts'
import type { FindingPlan } from '../../../results/contracts/finding.ts'
import type { RunRecord } from '../../../results/contracts/run.ts'
import type { Target } from '../../backends/backend.ts'
import type { BackendPreferences } from '../../backends/choose.ts'
import { backends, estimateMs } from '../../backends/index.ts'
import type { Catalog } from '../../base/catalog.ts'
import { messageOf, UsageError } from '../../base/errors.ts'
import { formatFaults, type RunRequest } from '../../run/request.ts'
import type { PlannedFinding } from '../../search/guard/plan.ts'
import type { SingleHuntRequest } from '../hunt-request.ts'
import type { CiConfig } from './config.ts'

export interface Case {
  /** The case's name, which is unique in the matrix. */
  readonly name: string
  /** Where the case is defined: a configuration entry such as `runs.0`, or the folder of a finding. */
  readonly place: string
  /** The run. For a hunt, it is an example of the runs. */
  readonly run: RunRecord
  /** The case's faults, template or plan file, as shown in reports. */
  readonly faults: string
  /** The stored finding that this case checks, if any. */
  readonly finding?: PlannedFinding & { readonly plan: FindingPlan }
  readonly hunt?: SingleHuntRequest
}

/** The usual duration of a case, ms. The last run of a hunt starts at the end of its budget. */
export const estimateCaseMs = ({ run, hunt }: Case): number => estimateMs(run) + (hunt?.budgetMs ?? 0)

export interface CaseContext {
  /** The configuration file, used as the prefix of error messages. */
  readonly source: string
  readonly config: CiConfig
  readonly catalog: Catalog
  readonly hasEngine: boolean
  readonly skipsOtherFindings?: boolean
  /** The number of shards. A hunt becomes one case for each. */
  readonly shards?: number | undefined
  /** Converts a path relative to the configuration file to one relative to the working directory. */
  readonly resolvePath: (path: string) => string
  /** Called with warnings before any case runs. */
  readonly warn: (line: string) => void
  readonly signal?: AbortSignal
}

export const describeFaults = (request: RunRequest): string =>
  request.planFile ?? request.template ?? (formatFaults(request).join(',') || 'none')

/**
 * The preferences for the backend of a case: its own setting, otherwise that of the configuration. `auto` simulates a
 * reference system if the case prefers that, or if no container engine is available.
 */
export const findBackendPreferences = (
  target: Target,
  own: BackendName | undefined,
  prefersSimulation: boolean,
  { config, hasEngine, warn }: CaseContext,
): BackendPreferences => {
  const general = config.backend === 'auto' ? undefined : backends[config.backend]
  // One configuration may list programs and servers, so its setting applies only to the systems of its kind.
  const applies = general?.kinds.some((kind) => target[kind] !== undefined)
  return {
    asked: own ?? (applies ? general?.name : undefined),
    prefersSimulation: () => prefersSimulation || !hasEngine,
    remark: (line) => warn(`${target.spec.system}: ${line}`),
  }
}

/** Runs `work`. If it throws a UsageError, prepends `place` (such as a configuration entry) to the message. */
export const withErrorPrefix = async <T>(place: string, work: () => T | Promise<T>): Promise<T> => {
  try {
    return await work()
  } catch (error) {
    if (error instanceof UsageError) throw new UsageError(`${place}: ${messageOf(error)}`)
    throw error
  }
}
