/**
 * Resolves the system under test: a name in the catalog, a TypeScript file, a test, compose services, a program, or a
 * list of hosts.
 */

import { existsSync, statSync } from 'node:fs'
import { basename, extname, isAbsolute, join, resolve } from 'node:path'
import { fieldsOf } from '../../checkers/core/js-values.ts'
import type { SystemSpec } from '../../results/contracts/run.ts'
import { isSshSystem } from '../../results/contracts/system-kinds.ts'
import { type ComposeSystem, mapPaths, type UserSystem } from '../../results/contracts/user-system.ts'
import { omitUndefined } from '../../results/defined.ts'
import type { Target } from '../backends/backend.ts'
import { programContainerSpec } from '../backends/shared/node/spec.ts'
import { type Catalog, findPlugInFile, listPlugInNames, loadCatalog, requirePlugIn } from '../base/catalog.ts'
import { kindOfDefinition } from '../base/define.ts'
import { UsageError } from '../base/errors.ts'
import { hideVariables, revealVariables } from '../base/secret-references.ts'
import type { UserPlugInFiles } from '../judge/input.ts'
import { addDefinitions, isTest, withUserPlugIns } from '../judge/own-plug-ins.ts'
import { checkDefinition, findPackage, importFile, looksLikeFile } from '../judge/user-file.ts'
import type { System } from '../plugin/system.ts'
import type { Test } from '../plugin/test.ts'
import { type ParsedParameters, parseParameters } from '../run/request.ts'
import { withContainerRules } from './container-rules.ts'
import { createHostsSystem } from './hosts-system.ts'
import { withNamedPlugIn } from './named-plug-in.ts'
import { withOperatorCommands } from './operator-commands.ts'
import { createProgramSystem } from './program-system.ts'
import { hideSystemSecrets, revealSystemSecrets } from './secrets.ts'
import { DEFAULT_TEST_PARAMETERS, describeTestServices, TEST_CLIENT, withTimeForJobs } from './test-file.ts'

export interface ResolvedSystem extends Target {
  /** Defaults for the parameters of a run, given those that the user has set. */
  readonly defaults?: (given: ParsedParameters) => ParsedParameters
  /** Those of the defaults that a hunt must keep, too. */
  readonly parameters?: (given: ParsedParameters) => ParsedParameters
  /** The longest period of the scheduled jobs that a run can wait for, ms. */
  readonly jobPeriodMs?: number
  /** Suggests more replicas, if a service that clients call has only one with this number of nodes. */
  readonly suggestReplicas?: (nodes: number) => string | undefined
  /** Messages that tell the user how the run differs from the compose file. They are shown before the run. */
  readonly remarks: readonly string[]
}

/** Loads a system, a user's plug-ins, and the built-in ones that they need. @throws UsageError */
export const loadSystem = async (spec: SystemSpec, folder = process.cwd()): Promise<ResolvedSystem> => {
  const { system: name, userSystem: given = name, variables = {}, workloadFile, plugIns } = spec
  // Skip these kinds of plug-in: workloads import their own checkers, and `resolveSystem` loads the system or the
  // client.
  const catalog = await loadCatalog(undefined, ['checkers', 'models', 'systems', 'protocols'])
  return resolveSystem(given, {
    catalog,
    folder,
    variables,
    workloadFiles: workloadFile === undefined ? [] : [workloadFile],
    plugIns,
  })
}

interface ResolveContext extends UserPlugInFiles {
  readonly catalog: Catalog
  /** Relative paths are resolved against this folder. */
  readonly folder: string
  readonly variables?: SystemSpec['variables']
}

/** Resolves a system. A string is a catalog name or a file path. @throws UsageError that says where the problem is */
export const resolveSystem = async (asked: UserSystem, surroundings: ResolveContext): Promise<ResolvedSystem> => {
  const catalog = await withUserPlugIns(surroundings.catalog, surroundings)
  const found = withOperatorCommands(await findSystem(asked, { ...surroundings, catalog }))
  const { plugIns = [] } = surroundings
  return plugIns.length === 0 ? found : { ...found, spec: { ...found.spec, plugIns: [...plugIns] } }
}

const findSystem = async (
  asked: UserSystem,
  { catalog: known, folder, variables }: ResolveContext,
): Promise<ResolvedSystem> => {
  const catalog = await withNamedPlugIn(known, asked)
  // Keep the user's spelling of the path for messages, unless it would resolve to a different file.
  const at = (path: string): string => (isAbsolute(path) || folder === process.cwd() ? path : join(folder, path))
  const hidden = hideSystemSecrets(asked, catalog)
  const given = revealSystemSecrets(asked)
  if (isSshSystem(given)) {
    const { placeOnHosts } = await import('./ssh-system.ts')
    const found = await findSystem(given.system, { catalog, folder, variables })
    const placed = placeOnHosts({ ...given, ...(given.sshConfig && { sshConfig: at(given.sshConfig) }) }, found)
    return { ...placed, spec: { ...placed.spec, userSystem: hidden } }
  }
  if (typeof given !== 'string' && !('compose' in given)) {
    const { name, system, ...own } =
      'program' in given ? createProgramSystem(given, catalog) : createHostsSystem(given, catalog)
    return { ...own, ...addToCatalog({ name, system }, hidden, own.catalog), remarks: [] }
  }
  if (typeof given !== 'string')
    return findComposeSystem(mapPaths(given, at) as typeof given, hidden, catalog, variables)
  const source = { file: findPlugInFile('systems', given) ?? resolve(at(given)) }
  refuseOtherFiles(given, at(given), catalog)
  if (!looksLikeFile(given)) {
    const system = requirePlugIn('system', catalog.systems, given)
    return { spec: { system: given }, system, catalog, source, remarks: [] }
  }
  const exports = await importFile(
    at(given),
    `a test or a system as its default export; for a Maelstrom program, use --program ${given}`,
  )
  if (isTest(exports.default)) {
    const extended = addDefinitions(catalog, at(given), exports)
    return findTestSystem(exports.default, { given, file: at(given) }, extended, variables)
  }
  const isMeantAsTest =
    Object.values(exports).some(isTest) || ['actions', 'compose'].some((field) => field in fieldsOf(exports.default))
  if (isMeantAsTest)
    throw new UsageError(`${at(given)}: expected export default defineTest({…}), with defineTest from 'schism/test'`)
  checkDefinition('system', at(given), exports.default)
  const name = basename(given, extname(given))
  const system = withContainerRules(given, completeSystem(exports.default as System, source.file))
  const extended = addDefinitions(catalog, at(given), exports)
  return { ...addToCatalog({ name, system }, given, extended), source, remarks: [] }
}

/** @throws UsageError if the argument names a file or folder that is neither a test nor a system */
const refuseOtherFiles = (given: string, path: string, { systems }: Catalog): void => {
  if (systems.has(given)) return
  if (/\.ya?ml$/.test(given))
    throw new UsageError(
      `${given}: expected a test file that names this file; "schism init" writes one. ` +
        `For a database or a queue, --compose ${given} --client NAME also works`,
    )
  if (existsSync(path) && statSync(path).isDirectory())
    throw new UsageError(`${given}: found a folder; expected a test file, such as ${join(given, 'app.schism.js')}`)
  const file = ['.schism.js', '.schism.ts', '.js', '.ts']
    .map((end) => given + end)
    .find((name) => existsSync(path + name.slice(given.length)))
  if (file !== undefined && !existsSync(path)) throw new UsageError(`${given}: no such file; did you mean "${file}"?`)
}

/** @param userSystem what the run records */
const findComposeSystem = async (
  given: ComposeSystem,
  userSystem: UserSystem,
  catalog: Catalog,
  variables: SystemSpec['variables'],
): Promise<ResolvedSystem & Required<Pick<Target, 'source'>>> => {
  const { createComposeSystem } = await import('./compose-system.ts')
  const { withFilesRead } = await import('./compose/environment.ts')
  const shell = { ...process.env, ...revealVariables(variables) }
  const [composed, files] = withFilesRead(() => createComposeSystem(given, catalog, shell))
  const added = addToCatalog(composed, userSystem, catalog)
  const { source, remarks, defaults, system, suggestReplicas, jobPeriodMs } = composed
  const spec = { ...added.spec, variables: hideVariables(composed.variables) }
  // A hunt keeps the declared replicas, and the timeout of a template's commands. It draws the rest of the defaults.
  const parameters: ResolvedSystem['parameters'] = (given) => {
    const { rate, operationTimeoutMs } = defaults?.(given) ?? {}
    return { nodes: system.sizes.default, ...omitUndefined({ rate, operationTimeoutMs }) }
  }
  const found = { ...added, spec, source, files, remarks, parameters, suggestReplicas }
  return { ...found, ...omitUndefined({ defaults, jobPeriodMs }) }
}

const findTestSystem = async (
  test: Test,
  { given, file }: { readonly given: string; readonly file: string },
  catalog: Catalog,
  variables: SystemSpec['variables'],
): Promise<ResolvedSystem> => {
  const protocols = new Map([...catalog.protocols, [TEST_CLIENT, test.protocol]])
  const services = describeTestServices(test, file)
  const found = await findComposeSystem(services, given, { ...catalog, protocols }, variables)
  const own = parseParameters(test.parameters, catalog)
  return {
    ...found,
    catalog: withTimeForJobs(found.catalog, test, found.jobPeriodMs),
    source: { ...found.source, test: resolve(file), outsideHosts: test.outsideHosts, ...test.needs },
    defaults: () => ({ ...DEFAULT_TEST_PARAMETERS, ...test.defaults, ...own }),
    parameters: (asked) => ({ ...found.parameters!(asked), ...own }),
  }
}

const completeSystem = (system: System, file: string): System => ({
  // IPv4 only, as in Docker Compose. With IPv6, names resolve to addresses that a server on 0.0.0.0 does not listen on.
  network: () => ({ ipv6: false, fixed: {} }),
  ...system,
  ...(kindOfDefinition(system) === 'simulation' && {
    spec: programContainerSpec(file, findPackage),
  }),
})

/** Adds a user's system to the catalog, under another name if schism has a system of that name. */
const addToCatalog = (
  { name: wanted, system }: { readonly name: string; readonly system: System },
  userSystem: UserSystem,
  catalog: Catalog,
): Pick<ResolvedSystem, 'spec' | 'system' | 'catalog'> => {
  // The name is a part of the names of runs and findings.
  if (/[/\\\0]|^\.*$/.test(wanted)) throw new UsageError(`name ${JSON.stringify(wanted)}: expected a name, not a path`)
  const isTaken = catalog.systems.has(wanted) || listPlugInNames('systems').includes(wanted)
  const name = isTaken ? `own-${wanted}` : wanted
  return {
    spec: { system: name, userSystem },
    system,
    catalog: { ...catalog, systems: new Map([...catalog.systems, [name, system]]) },
  }
}
