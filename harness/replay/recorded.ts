/** Reads a stored run or a finding, so that it can be played again. */
import { existsSync, statSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { resolveRun } from '../../results/archive/resolve.ts'
import { defined } from '../../results/defined.ts'
import { findingFiles } from '../../results/finding.ts'
import { readRun } from '../../results/read-run.ts'
import type { RunRecord } from '../../results/run.ts'
import { runSpec } from '../../results/run-spec.ts'
import { files } from '../../results/store.ts'
import { UsageError } from '../errors.ts'
import { type RunRequest, readFinding } from '../run/request.ts'

export interface Recorded {
  readonly folder: string
  /** The request that repeats it. */
  readonly request: RunRequest
  /** Absent for a finding that is not in the folder of its run. */
  readonly run?: RunRecord
  /** The anomaly of a finding. */
  readonly anomaly?: string
}

/** @param text the id of a run, its folder, the folder of a finding, or a finding's plan @throws UsageError, StoreError */
export const readRecorded = (store: string, text: string): Recorded => {
  const isFile = statSync(text, { throwIfNoEntry: false })?.isFile() === true
  const hasPlan = (path: string): boolean => existsSync(join(path, findingFiles.plan))
  const folder = isFile ? dirname(text) : hasPlan(text) ? text : resolveRun(store, text)
  const planFile = isFile ? text : join(folder, findingFiles.plan)
  const finding = existsSync(planFile) ? readFinding(planFile) : undefined
  const run = existsSync(join(folder, files.run)) ? readRun(folder) : undefined
  const plan = finding ?? run
  if (plan === undefined)
    throw new UsageError(
      `${text}: expected a run (${files.run}) or a finding (${findingFiles.plan})`,
    )
  const { system, schedule, words, machine } = plan
  const { expect: _, template: __, ...spec } = runSpec.parse(plan)
  const request = {
    ...{ ...spec, system, schedule, faults: [] },
    ...defined({
      words,
      machine,
      variables: run?.variables,
      cluster: machine ? ('vm' as const) : run?.cluster,
    }),
    options: plan.options,
  }
  return { folder, request, ...defined({ run, anomaly: finding?.violates.anomaly }) }
}
