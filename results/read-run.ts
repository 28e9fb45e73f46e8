/** Reads a run's plan back from its folder; apart from the store because few commands need the schema. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { readJson } from './archive/read-json.ts'
import { BRANCHES, type BranchesRecord, branchesRecord } from './machine.ts'
import { type RunRecord, runRecord } from './run.ts'
import { files } from './store.ts'

/** What `schism replay --branch` found; undefined if it has not run. @throws StoreError */
export const readBranches = (folder: string): BranchesRecord | undefined =>
  existsSync(join(folder, BRANCHES)) ? readJson(join(folder, BRANCHES), branchesRecord) : undefined

/** Reads a run's plan. @throws StoreError naming the file and the first field that is wrong */
export const readRun = (folder: string): RunRecord => readJson(join(folder, files.run), runRecord)
