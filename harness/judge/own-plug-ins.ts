/**
 * Plug-ins from a user's files. Every workload, fault, template and checker that such a file exports joins the catalog.
 * The default export is named after the file, and any other after itself: `deadBattery` is `dead-battery`.
 *
 * The thread that judges a run loads the files again. It gets their paths from the thread that started it, and never from
 * `run.json`: checking a run that somebody has sent must not execute their code.
 */
import { basename, extname, resolve } from 'node:path'
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads'
import type { CheckerPlugin } from '../../checkers/core/checker.ts'
import type { RunRecord } from '../../results/run.ts'
import { type Catalog, namesOf, type Origin } from '../catalog.ts'
import { kindOfDefinition } from '../define.ts'
import { UsageError } from '../errors.ts'
import type { Workload } from '../plugin/workload.ts'
import { listRunFiles, withOwnCheckers } from './own-checkers.ts'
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

const CHOSEN = 'files that the user has chosen'

/** Absolute paths, the latest first. */
const listChosen = (): readonly string[] => (getEnvironmentData(CHOSEN) as string[]) ?? []

/**
 * Adds what a loaded file defines, and lets threads that start from now on load it too.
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
    const kind = isDefault && isWorkloadFile ? 'workload' : findKind(found, isDefault)
    if (kind === undefined) continue
    checkDefinition(kind, isDefault ? file : `${file}: ${exportName}`, found)
    const plugIn = {
      ...(found as object),
      origin: { file, exportName },
      ...(isDefault && kind === 'workload' && { file }),
    }
    all = addPlugIn(all, kind, plugIn)
  }
  setEnvironmentData(CHOSEN, [...new Set([resolve(file), ...listChosen()])])
  return all
}

const findKind = (found: unknown, isDefault: boolean): Kind | undefined => {
  const kind = kindOfDefinition(found)
  if (kind !== undefined) return kind in places ? (kind as Kind) : undefined
  // A workload's own file may export a plain object.
  return isDefault && typeof found === 'object' && found && 'safe' in found ? 'workload' : undefined
}

const addPlugIn = <C extends Definitions>(
  catalog: C,
  kind: Kind,
  plugIn: { readonly origin: Origin },
): C => {
  const { file, exportName } = plugIn.origin
  const plain = exportName === 'default' ? basename(file, extname(file)) : toKebabCase(exportName)
  const name = namesOf(places[kind]).includes(plain) ? `own-${plain}` : plain
  const known: ReadonlyMap<string, { readonly origin?: Origin }> = catalog[places[kind]]
  const other = known.get(name)?.origin
  if (
    other !== undefined &&
    (resolve(other.file) !== resolve(file) || other.exportName !== exportName)
  )
    throw new UsageError(`${file}: ${other.file} has a ${kind} named ${name}, too: rename one`)
  return { ...catalog, [places[kind]]: new Map([...known, [name, plugIn]]) }
}

const toKebabCase = (name: string): string =>
  name.replaceAll(/(?<=[a-z\d])(?=[A-Z])|_/g, '-').toLowerCase()

export interface OwnFiles {
  readonly workloadFiles?: readonly string[] | undefined
  readonly plugIns?: readonly string[] | undefined
}

/** Adds what these files define. @throws UsageError, also for a file that defines nothing */
export const withOwnPlugIns = async <C extends Definitions>(
  catalog: C,
  { workloadFiles = [], plugIns = [] }: OwnFiles,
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

/** Lets threads that start from now on judge with what these files define. @throws UsageError */
export const chooseOwnFiles = async (files: OwnFiles): Promise<void> =>
  void (await withOwnPlugIns(NONE, files))

/** Loads chosen files until `hasAll` is satisfied. The first file that has a name decides what it means. */
const loadChosen = async (
  preferred: readonly string[],
  hasAll: (found: Definitions) => boolean,
): Promise<Definitions> => {
  const chosen = listChosen()
  const first = preferred.map((file) => resolve(file)).filter((file) => chosen.includes(file))
  let all = NONE
  for (const file of new Set([...first, ...chosen])) {
    if (hasAll(all)) break
    const { workloads, checkers } = addDefinitions(NONE, file, await importFile(file))
    all = {
      ...all,
      workloads: new Map([...workloads, ...all.workloads]),
      checkers: new Map([...checkers, ...all.checkers]),
    }
  }
  return all
}

/**
 * The workload of a run, with the user's checkers.
 * @param path where the run is
 * @param builtIn its workload, if that comes with schism
 * @throws UsageError if the user has not named a file that the run needs
 */
export const findOwnWorkload = async (
  run: RunRecord,
  path: string,
  builtIn: Workload | undefined,
): Promise<Workload> => {
  const findWorkload = ({ workloads }: Definitions) => builtIn ?? workloads.get(run.workload)
  const findMissing = ({ checkers }: Definitions) => run.checkers?.find((one) => !checkers.has(one))
  const own = await loadChosen(
    listRunFiles(run),
    (found) => findWorkload(found) !== undefined && findMissing(found) === undefined,
  )
  const workload = findWorkload(own)
  if (workload === undefined) {
    const option = run.workloadFile === undefined ? '--plug-in' : '--workload'
    throw new UsageError(
      `${path}: unknown workload ${run.workload}; if it is your own, add ${option} FILE`,
    )
  }
  const missing = findMissing(own)
  if (missing !== undefined)
    throw new UsageError(
      `${path}: the run was judged by your own checker ${missing}; add --plug-in FILE with the file that exports it`,
    )
  return withOwnCheckers(workload, run, own)
}

/** A checker from the files that the user has named; undefined if they have none of this name. */
export const findOwnChecker = async (name: string): Promise<CheckerPlugin | undefined> =>
  (await loadChosen([], ({ checkers }) => checkers.has(name))).checkers.get(name)
