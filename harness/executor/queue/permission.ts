/** Decides which runs need `schism worker --allow-code`: those that may execute code that is not part of schism. */
import type { RunSpec, SystemSpec } from '../../../results/contracts/run.ts'
import { looksLikeFile } from '../../judge/user-file.ts'

export const NO_PERMISSION_MESSAGE = 'it may not run your programs, files or images; start it with --allow-code'

/** This workload sends arbitrary statements to a server, and some statements can start programs. */
const RAW_WORKLOAD = 'commands'

export const needsPermission = (spec: SystemSpec & Partial<RunSpec>): boolean =>
  // Without `userSystem`, the name of the system may be the path of a file, too.
  looksLikeFile(spec.system) ||
  spec.workload === RAW_WORKLOAD ||
  [spec.userSystem, spec.workloadFile, spec.plugIns, spec.image].some((field) => field !== undefined)
