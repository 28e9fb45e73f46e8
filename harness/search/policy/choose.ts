/** Chooses the policy of a hunt or a run. */
import { TEST_WORKLOAD } from '../../../results/contracts/application.ts'
import { type Catalog, requirePlugIn } from '../../base/catalog.ts'
import type { Plan } from '../../plugin/workload.ts'
import { application } from './application.ts'
import type { Policy, Subject } from './policy.ts'
import { program } from './program.ts'
import { pair, replicas } from './replicas.ts'
import { storageEngine } from './storage-engine.ts'
import { visit } from './visit.ts'

/** A subject can be of several kinds, as the replicas of a program are. The later kind overrides the earlier one. */
const KINDS = [program, storageEngine, pair, replicas, visit]

export const choosePolicy = (spec: Subject['spec'], { systems, workloads }: Catalog, plan?: Plan): Policy => {
  const system = requirePlugIn('system', systems, spec.system)
  const subject = { spec, system, workload: workloads.get(spec.workload ?? TEST_WORKLOAD), plan }
  return Object.assign({}, application, ...KINDS.map((kind) => kind(subject)))
}
