/** Saves a minimized run as a finding: a folder from which the run can be replayed. */
import { cpSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { defined } from '../../results/defined.ts'
import {
  type FindingPlan,
  findingFiles,
  findingSpec,
  type HuntRecord,
} from '../../results/finding.ts'
import type { RunRecord, VerdictRecord } from '../../results/run.ts'
import { files, writeVerdict, writeWhole } from '../../results/store.ts'
import { version } from '../version.ts'
import { digestOf } from '../vm/cache.ts'
import type { Proof } from './trial.ts'

/** Creates the plan that replays a run. */
export const makeFinding = (run: RunRecord, { checker, anomaly }: Proof): FindingPlan => {
  return {
    version: 1,
    schism: version,
    system: run.system,
    options: run.options,
    ...findingSpec.parse(run),
    workload: run.workload,
    nodes: run.nodes,
    violates: {
      model: run.claim.model,
      checker,
      anomaly: anomaly.type,
      summary: anomaly.summary,
    },
    ...defined({ words: run.words, machine: run.machine }),
    schedule: run.schedule,
  }
}

/** Whether the finding is from a build with a seeded bug, and not from a correct build that was fixed later. */
export const isSeeded = ({ options }: FindingPlan): boolean =>
  options.bug !== undefined && options.bug !== 'none'

/** The folder name of a finding: the seeded bug, or its workload, anomaly and seed. In the machine, many plans share a seed. */
export const nameFinding = (plan: FindingPlan): string => {
  const name = `${plan.workload}-${plan.violates.anomaly}-${plan.seed}`
  if (plan.machine)
    return `${name}-${digestOf(JSON.stringify([plan.options, plan.schedule])).slice(0, 4)}`
  return isSeeded(plan) ? plan.options.bug! : name
}

/** Writes the plan and the hunt's record into a folder that already contains the history and the verdict. */
export const writeFinding = (folder: string, plan: FindingPlan, record: HuntRecord): void => {
  writeWhole(folder, findingFiles.plan, formatPlan(plan))
  writeWhole(folder, findingFiles.hunt, `${JSON.stringify(record, null, 2)}\n`)
}

/** Formats JSON with one episode or call per line, so that it is easy to read and edit. */
const formatPlan = ({ schedule, ...around }: FindingPlan): string => {
  const lists = Object.entries(schedule).map(([name, value]) =>
    Array.isArray(value) && value.length > 0
      ? `    "${name}": [\n${value.map((one) => `      ${JSON.stringify(one)}`).join(',\n')}\n    ]`
      : `    "${name}": ${JSON.stringify(value)}`,
  )
  const before = JSON.stringify(around, null, 2).slice(0, -2)
  return `${before},\n  "schedule": {\n${lists.join(',\n')}\n  }\n}\n`
}

/** Copies a finding from a run's folder to its folder under `root`. @returns the new folder */
export const saveFinding = (
  from: string,
  root: string,
  plan: FindingPlan,
  verdict: VerdictRecord,
): string => {
  const folder = join(root, plan.system, nameFinding(plan))
  mkdirSync(folder, { recursive: true })
  for (const name of [findingFiles.plan, findingFiles.hunt, files.history])
    cpSync(join(from, name), join(folder, name))
  writeVerdict(folder, { ...verdict, input: files.history })
  return folder
}
