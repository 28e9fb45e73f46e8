/** Resolves a RUN argument. Every command that takes one accepts the same forms. */
import { existsSync, statSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { findMovedPath } from '../../../results/archive/job-folder.ts'
import { resolveRun } from '../../../results/archive/resolve.ts'
import { findingFiles } from '../../../results/contracts/finding.ts'
import { listHuntIds, readHuntPage } from '../../../results/contracts/hunt-page.ts'
import { type KnownBug, readKnownBugs } from '../../../results/contracts/known-bug.ts'
import { isFileOfRun, StoreError } from '../../../results/store.ts'
import { UsageError } from '../../base/errors.ts'
import { formatDidYouMean } from '../../base/suggestion.ts'
import { pathInPackage } from '../../base/version.ts'

export type FoundRun =
  /** `planFile` is set if the run is a finding. */
  { readonly folder: string; readonly planFile?: string } | { readonly name: string; readonly knownBug: KnownBug }

export const listKnownBugs = (): ReadonlyMap<string, KnownBug> => readKnownBugs(pathInPackage('corpus/known-bugs'))

/**
 * Resolves a RUN argument to a folder or a known bug.
 * @throws UsageError, StoreError if it matches no run, or several
 */
export const findRunArgument = (store: string, given: string): FoundRun => {
  const text = findMovedPath(given) ?? given
  if (statSync(text, { throwIfNoEntry: false })?.isFile()) {
    const folder = resolve(dirname(text))
    return isFileOfRun(text) ? withPlan(folder) : { folder, planFile: text }
  }
  if (existsSync(join(text, findingFiles.plan))) return withPlan(resolve(text))
  try {
    return withPlan(resolveRun(store, findRunOfFinding(store, text) ?? text))
  } catch (error) {
    if (!(error instanceof StoreError) || !/^[a-z][a-z\d]*(-[\w.]+)+$/.test(text)) throw error
    const known = listKnownBugs()
    const knownBug = known.get(text)
    if (knownBug !== undefined) return { name: text, knownBug }
    const system = text.split('-')[0]
    const similar = [...known.keys()].filter((name) => name.startsWith(`${system}-`))
    if (similar.length === 0) throw error
    throw new UsageError(`unknown run or bug ${JSON.stringify(text)}${formatDidYouMean(text, similar)}`)
  }
}

/** Resolves a RUN argument to the folder with its history. @throws UsageError for a known bug, which has no history */
export const findRunFolder = (store: string, text: string): string => {
  const found = findRunArgument(store, text)
  if ('folder' in found) return found.folder
  throw new UsageError(`${text}: a known bug has no recorded history; "npx schism replay ${text}" records one`)
}

const withPlan = (folder: string): FoundRun => {
  const planFile = join(folder, findingFiles.plan)
  return existsSync(planFile) ? { folder, planFile } : { folder }
}

/** The id of the minimized run of `F1` in the latest hunt with findings; undefined for any other text. */
const findRunOfFinding = (store: string, text: string): string | undefined => {
  if (!/^F\d+$/.test(text) || existsSync(text)) return undefined
  for (const hunt of listHuntIds(store)) {
    const { findings } = readHuntPage(store, hunt)
    if (findings.length === 0) continue
    const found = findings.find(({ id }) => id === text)
    if (found) return found.run
    throw new UsageError(`${text}: the latest hunt with findings has only ${findings.map(({ id }) => id).join(', ')}`)
  }
  throw new UsageError(`${text}: no hunt in ${store} has a finding`)
}
