/** The system and settings that `test` and `hunt` are asked to run. */

import type { RunSpec } from '../../results/contracts/run.ts'
import type { RunParameters } from '../../results/contracts/run-parameters.ts'
import type { UserSystem } from '../../results/contracts/user-system.ts'
import { findSystemArgument } from '../backends/needs.ts'
import { UsageError } from '../base/errors.ts'
import { listFilesToLoad } from '../run/own-files.ts'
import { loadSystem, type ResolvedSystem } from '../targets/resolve.ts'

export interface SystemRequest {
  /** The system to test. A string is either a name in the catalog or the path of a file. */
  readonly system: UserSystem
  readonly parameters: Partial<RunParameters>
  /** Options of the system and the workload. */
  readonly options: RunSpec['options']
  /** Files that export the user's faults, checkers, workloads or templates. */
  readonly plugIns?: readonly string[] | undefined
  /** The path of a file with the fault schedule (`--plan`). */
  readonly planFile?: string | undefined
}

/** Loads the system and the user's files of plug-ins. @throws UsageError */
export const loadGivenSystem = async (request: SystemRequest): Promise<ResolvedSystem> => {
  const { system: given } = request
  const found = await loadSystem({
    system: typeof given === 'string' ? given : '',
    userSystem: given,
    ...listFilesToLoad(request.parameters, request.plugIns),
  })
  requireImageChoice(request, found)
  requireFreshData(request, found)
  return found
}

/** @throws UsageError if the workload would take the data of earlier runs for a violation */
const requireFreshData = (
  { parameters: { workload = '' } }: SystemRequest,
  { hosts, catalog }: ResolvedSystem,
): void => {
  const type = catalog.workloads.get(workload)?.client ?? ''
  if (hosts !== undefined && 'machines' in hosts && hosts.refusedDataTypes.includes(type))
    throw new UsageError(
      `workload ${workload}: with --attach, it would see old data; give the system a "setUp" that deletes it`,
    )
}

/** @throws UsageError if the request names an image or a version, and the system has no such choice */
export const requireImageChoice = ({ system: given, parameters }: SystemRequest, found: ResolvedSystem): void => {
  const { image, systemVersion } = parameters
  const isCompose = typeof given === 'string' ? found.source?.test : 'compose' in given
  if (image !== undefined && isCompose)
    throw new UsageError(
      `--image ${image}: cannot be combined with --compose, because the compose file sets the images`,
    )
  const hasVersion = ![undefined, found.system.version].includes(systemVersion)
  if (found.source === undefined && (image !== undefined || hasVersion))
    throw new UsageError(`--${hasVersion ? 'version' : 'image'}: cannot be combined with ${findSystemArgument(found)}`)
}
