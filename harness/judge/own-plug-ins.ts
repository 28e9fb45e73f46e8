/**
 * Plug-ins from a user's files. Every workload, fault, template and checker that such a file exports joins the catalog.
 * The default export is named after the file, and a named export after its identifier: `deadBattery` is `dead-battery`.
 *
 * The checker thread loads the files again, but only those that its parent thread has loaded, whatever `run.json` says.
 * Checking a run from an untrusted source must not execute its code.
 */

import { basename, extname, resolve } from 'node:path'
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads'
import { TEST_WORKLOAD } from '../../results/contracts/application.ts'
import { formerFaults } from '../../results/contracts/former-faults.ts'
import type { RunRecord } from '../../results/contracts/run.ts'
import { printableLine } from '../../results/report/text.ts'
import { type Catalog, listPlugInNames, type PlugInOrigin } from '../base/catalog.ts'
import { kindOfDefinition } from '../base/define.ts'
import { UsageError } from '../base/errors.ts'
import type { Test } from '../plugin/test.ts'
import type { Workload } from '../plugin/workload.ts'
import type { JudgeInput, UserPlugInFiles } from './input.ts'
import { listApplicableCheckers, listRunFiles, withUserCheckers } from './own-checkers.ts'
import { chooseUnmask } from './true-values.ts'
import { checkDefinition, type Exports, importFile } from './user-file.ts'

/** The member of the catalog for each kind of definition. A run has one system, so systems are not collected. */
const places = {
  workload: 'workloads',
  fault: 'faults',
  template: 'templates',
  checker: 'checkers',
} as const
type Kind = keyof typeof places
type Definitions = Pick<Catalog, (typeof places)[Kind]>

const NONE: Definitions = {
  workloads: new Map(),
  faults: new Map(),
  templates: new Map(),
  checkers: new Map(),
}

const LOADED = 'files of the user that this process has loaded'

/** The absolute paths of the user's files that this process has loaded. */
const listLoaded = (): readonly string[] => (getEnvironmentData(LOADED) as string[]) ?? []

export const hasLoadedUserFiles = (): boolean => listLoaded().length > 0

/**
 * Adds a loaded file's definitions to the catalog, and allows threads started later to load the file too.
 * @param isWorkloadFile whether the user has named the file as a workload, which is then its default export
 * @throws UsageError
 */
export const addDefinitions = <C extends Definitions>(
  catalog: C,
  file: string,
  exports: Exports,
  isWorkloadFile = false,
): C => {
  if (isWorkloadFile) checkDefinition('workload', file, exports.default)
  let all = catalog
  for (const [exportName, found] of Object.entries(exports)) {
    const isDefault = exportName === 'default'
    const kind = isDefault && isWorkloadFile ? 'workload' : findKind(found)
    if (kind === undefined) continue
    checkDefinition(kind, isDefault ? file : `${file}: ${exportName}`, found)
    const plugIn = {
      ...(found as object),
      origin: { file, exportName },
      ...(isDefault && kind === 'workload' && !isTest(found) && { file }),
    }
    all = addPlugIn(all, kind, plugIn)
  }
  setEnvironmentData(LOADED, [...new Set([resolve(file), ...listLoaded()])])
  return all
}

const findKind = (found: unknown): Kind | undefined => {
  const kind = kindOfDefinition(found)
  if (kind === 'test') return 'workload'
  return kind === 'simulation' ? undefined : kind
}

export const isTest = (found: unknown): found is Test => kindOfDefinition(found) === 'test'

const addPlugIn = <C extends Definitions>(catalog: C, kind: Kind, plugIn: { readonly origin: PlugInOrigin }): C => {
  const { file, exportName } = plugIn.origin
  const plain = exportName === 'default' ? basename(file, extname(file)) : toKebabCase(exportName)
  const isInStoredFiles = kind === 'fault' && formerFaults.has(plain)
  const free = isInStoredFiles || listPlugInNames(places[kind]).includes(plain) ? `own-${plain}` : plain
  const name = isTest(plugIn) ? TEST_WORKLOAD : free
  const known: ReadonlyMap<string, { readonly origin?: PlugInOrigin }> = catalog[places[kind]]
  const other = known.get(name)?.origin
  if (other !== undefined && (resolve(other.file) !== resolve(file) || other.exportName !== exportName))
    throw new UsageError(`${file}: ${other.file} has a ${kind} named ${name}, too: rename one`)
  return { ...catalog, [places[kind]]: new Map([...known, [name, plugIn]]) }
}

const toKebabCase = (name: string): string => name.replaceAll(/(?<=[a-z\d])(?=[A-Z])|_/g, '-').toLowerCase()

/** Adds the definitions in these files. @throws UsageError, also for a file that defines nothing */
export const withUserPlugIns = async <C extends Definitions>(
  catalog: C,
  { workloadFiles = [], plugIns = [] }: UserPlugInFiles,
): Promise<C> => {
  let all = catalog
  for (const file of plugIns) {
    const before = all
    all = addDefinitions(all, file, await importFile(file))
    if (all === before)
      throw new UsageError(
        `${file}: exports no plug-in: expected the result of defineFault, defineChecker, defineWorkload or defineTemplate`,
      )
  }
  for (const file of workloadFiles) all = addDefinitions(all, file, await importFile(file), true)
  return all
}

export const listCheckers = (file: string, exports: Exports): Catalog['checkers'] =>
  addDefinitions(NONE, file, exports).checkers

/** Loads the definitions in the files passed to `schism check`. @throws UsageError */
export const loadNamedFiles = ({ ownFiles = {} }: Pick<JudgeInput, 'ownFiles'>): Promise<Definitions> =>
  withUserPlugIns(NONE, ownFiles)

/** Loads the files that the user named for this check, or else the run's files that this process has already loaded. */
const loadForRun = async (run: RunRecord, input: JudgeInput): Promise<Definitions> => {
  if (input.ownFiles !== undefined) return loadNamedFiles(input)
  let all = NONE
  for (const file of listRunFiles(run))
    if (listLoaded().includes(resolve(file)))
      all = addDefinitions(all, file, await importFile(file), file === run.workloadFile)
  return all
}

/**
 * The workload of a run, with the user's checkers.
 * @param builtIn its workload, if that comes with schism
 * @throws UsageError if the user has not named a file that the run needs
 */
export const findUserWorkload = async (
  run: RunRecord,
  input: JudgeInput,
  builtIn: Workload | undefined,
): Promise<Workload> => {
  const own = await loadForRun(run, input)
  const workload = builtIn ?? own.workloads.get(run.workload)
  if (workload === undefined) {
    const option = run.workloadFile === undefined ? '--plug-in' : '--workload'
    const [file] = run.workloadFile === undefined ? listRunFiles(run) : [run.workloadFile]
    const hint = file === undefined ? '' : ` (the run has used ${printableLine(file)})`
    throw new UsageError(
      `${input.path}: unknown workload ${run.workload}; if it is your own, add ${option} FILE${hint}`,
    )
  }
  const missing = run.checkers?.find((name) => !own.checkers.has(name))
  if (missing !== undefined)
    throw new UsageError(
      `${input.path}: the run was judged by your own checker ${missing}; add --plug-in FILE with the file that exports it`,
    )
  // Use every applicable checker in the user's files, including checkers that were written after the run.
  const checkers = listApplicableCheckers(workload, own.checkers)
  return withUserCheckers(workload, { checkers }, own, await chooseUnmask(input))
}
