/**
 * Resolves the system under test: a name in the catalog, a TypeScript file, compose services, a program, or a list of hosts.
 */
import { basename, extname, isAbsolute, join, resolve } from 'node:path'
import type { RunRecord, SystemSpec } from '../../results/run.ts'
import type { ClusterName } from '../../results/run-parameters.ts'
import { formatSystem, mapPaths, type UserSystem } from '../../results/user-system.ts'
import { type ClusterKind, type Environment, realEnvironment } from '../backends/cluster.ts'
import type { LockstepControls } from '../backends/lockstep/controls.ts'
import { whyNoLockstep } from '../backends/lockstep/environment.ts'
import type { SystemSource } from '../backends/lockstep/servers/guest-bundle.ts'
import { runsInLockstep } from '../backends/lockstep/servers/support.ts'
import { programContainerSpec } from '../backends/shared/node/spec.ts'
import { simulatedEnvironment } from '../backends/sim/sim.ts'
import type { MachineOptions } from '../backends/vm/machine.ts'
import {
  type Catalog,
  findPlugInFile,
  listPlugInNames,
  loadCatalog,
  requirePlugIn,
} from '../base/catalog.ts'
import { kindOfDefinition } from '../base/define.ts'
import { UsageError } from '../base/errors.ts'
import { settleAll } from '../base/promises.ts'
import { hideVariables, revealVariables } from '../base/secret-references.ts'
import type { OwnFiles } from '../judge/input.ts'
import { addDefinitions, withOwnPlugIns } from '../judge/own-plug-ins.ts'
import { checkDefinition, findPackage, importFile, looksLikeFile } from '../judge/user-file.ts'
import type { System } from '../plugin/system.ts'
import type { RemoteEnvironment } from '../run/run.ts'
import { createHostsSystem } from './hosts-system.ts'
import { withNamedPlugIn } from './named-plug-in.ts'
import type { ContainerlessBackend } from './own-cluster.ts'
import { createProgramSystem } from './program-system.ts'
import { hideSystemSecrets, revealSystemSecrets } from './secrets.ts'

export interface ResolvedSystem {
  /** Stored with each run, so that another process can load the same system. */
  readonly spec: SystemSpec
  readonly system: System
  /** The backend of a `--program` or `--hosts` system. Absent if the system runs in containers or in the simulator. */
  readonly cluster?: ContainerlessBackend
  /** How the deterministic VM loads the system. Absent if `cluster` is set. */
  readonly source?: SystemSource
  /** The caller's catalog, with this system added. */
  readonly catalog: Catalog
  /** Messages that tell the user how the run differs from the compose file. They are shown before the run. */
  readonly remarks: readonly string[]
}

/** Loads a system, a user's plug-ins, and the built-in ones that they need. @throws UsageError */
export const loadSystem = async (spec: SystemSpec): Promise<ResolvedSystem> => {
  const { system: name, userSystem: given = name, variables = {}, workloadFile, plugIns } = spec
  // Skip these kinds of plug-in: workloads import their own checkers, and `resolveSystem` loads the system or the client.
  const catalog = await loadCatalog(undefined, ['checkers', 'models', 'systems', 'protocols'])
  return resolveSystem(given, {
    catalog,
    folder: process.cwd(),
    variables,
    workloadFiles: workloadFile === undefined ? [] : [workloadFile],
    plugIns,
  })
}

interface ResolveContext extends OwnFiles {
  readonly catalog: Catalog
  /** Relative paths are resolved against this folder. */
  readonly folder: string
  readonly variables?: SystemSpec['variables']
}

/** Resolves a system. A string is a catalog name or a file path. @throws UsageError that says where the problem is */
export const resolveSystem = async (
  asked: UserSystem,
  surroundings: ResolveContext,
): Promise<ResolvedSystem> => {
  const catalog = await withOwnPlugIns(surroundings.catalog, surroundings)
  const found = await findSystem(asked, { ...surroundings, catalog })
  const { plugIns = [] } = surroundings
  return plugIns.length === 0 ? found : { ...found, spec: { ...found.spec, plugIns: [...plugIns] } }
}

const findSystem = async (
  asked: UserSystem,
  { catalog: known, folder, variables }: ResolveContext,
): Promise<ResolvedSystem> => {
  const catalog = await withNamedPlugIn(known, asked)
  // Keep the user's spelling of the path for messages, unless it would resolve to a different file.
  const at = (path: string): string =>
    isAbsolute(path) || folder === process.cwd() ? path : join(folder, path)
  const hidden = hideSystemSecrets(asked, catalog)
  const given = revealSystemSecrets(asked)
  if (typeof given !== 'string' && !('compose' in given)) {
    const own =
      'program' in given ? createProgramSystem(given, catalog) : createHostsSystem(given, catalog)
    return { ...addToCatalog(own, hidden, own.catalog), cluster: own.cluster, remarks: [] }
  }
  if (typeof given !== 'string') {
    const { createComposeSystem } = await import('./compose-system.ts')
    const shell = { ...process.env, ...revealVariables(variables) }
    const composed = createComposeSystem(mapPaths(given, at) as typeof given, catalog, shell)
    const added = addToCatalog(composed, hidden, catalog)
    const { source, remarks } = composed
    const spec = { ...added.spec, variables: hideVariables(composed.variables) }
    return { ...added, spec, source, remarks }
  }
  const source = { file: findPlugInFile('systems', given) ?? resolve(at(given)) }
  if (!looksLikeFile(given)) {
    const system = requirePlugIn('system', catalog.systems, given)
    return { spec: { system: given }, system, catalog, source, remarks: [] }
  }
  const exports = await importFile(at(given))
  checkDefinition('system', at(given), exports.default)
  const name = basename(given, extname(given))
  const system = completeSystem(exports.default as System, source.file)
  const extended = addDefinitions(catalog, at(given), exports)
  return { ...addToCatalog({ name, system }, given, extended), source, remarks: [] }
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
  const isTaken = catalog.systems.has(wanted) || listPlugInNames('systems').includes(wanted)
  const name = isTaken ? `own-${wanted}` : wanted
  return {
    spec: { system: name, userSystem },
    system,
    catalog: { ...catalog, systems: new Map([...catalog.systems, [name, system]]) },
  }
}

/** The first command-line argument that selects the system, such as `--program`. */
export const findSystemArgument = ({ spec }: ResolvedSystem): string =>
  formatSystem(spec.userSystem ?? spec.system)[0]!

/** The backends that accept this kind of system. */
export const listClusters = ({ cluster, spec, system }: ResolvedSystem): readonly ClusterName[] => {
  if (cluster !== undefined) return cluster.names
  // The virtual machine runs the clients from a bundle, which lacks the drivers that a run installs.
  const vm = system.drivers?.length ? [] : (['vm'] as const)
  return ['docker', 'sim', ...vm, ...(runsInLockstep(spec) ? (['lockstep'] as const) : [])]
}

/** Says why a backend that `listClusters` omits cannot run the system. */
const explainMissingCluster = (found: ResolvedSystem, asked: ClusterName): string => {
  const { cluster, spec, system } = found
  if (cluster !== undefined) return `cannot be combined with ${findSystemArgument(found)}`
  const [driver] = system.drivers?.flatMap(({ packages }) => Object.keys(packages.versions)) ?? []
  if (driver === undefined) return `cannot run ${spec.system}; use --cluster docker or vm`
  return asked === 'lockstep'
    ? `cannot run ${spec.system}; use --cluster docker`
    : `cannot run ${spec.system}, because its clients install the driver ${driver} from npm; use --cluster docker`
}

/** Returns the system's remarks, and says why it runs in real time if the user has not asked for that. */
export const listRemarks = async (
  { cluster, remarks }: ResolvedSystem,
  asked: ClusterName | undefined,
): Promise<readonly string[]> => {
  const isDefault = asked === undefined && cluster?.names[0] === 'lockstep'
  const why = isDefault ? await whyNoLockstep() : undefined
  return why === undefined ? remarks : [...remarks, `running in real time: virtual time ${why}`]
}

/**
 * Chooses the backend of a run.
 * @param asked the value of `--cluster`, if given
 * @param prefersSimulation called only if the system can be simulated
 * @throws UsageError if the system cannot run there
 */
export const chooseCluster = async (
  found: ResolvedSystem,
  asked: ClusterName | undefined,
  prefersSimulation: () => boolean | Promise<boolean>,
): Promise<ClusterName> => {
  const { spec, system, cluster, source } = found
  const canSimulate = system.program !== undefined
  if (asked === undefined && cluster !== undefined) return chooseFirstWorking(cluster.names)
  if (asked === undefined) return canSimulate && (await prefersSimulation()) ? 'sim' : 'docker'
  const refuse = (why: string) => new UsageError(`--cluster ${asked}: ${why}`)
  if (!listClusters(found).includes(asked)) throw refuse(explainMissingCluster(found, asked))
  if (asked === 'sim' && !canSimulate)
    throw refuse(
      `cannot simulate ${spec.system}, only the reference systems in "schism list" and those from defineSimulation`,
    )
  if ((asked === 'vm' || asked === 'lockstep') && source?.protocol === 'stdio')
    throw refuse(
      'cannot be combined with --client stdio, because the machine cannot reach the host',
    )
  return asked
}

const chooseFirstWorking = async ([first, second]: readonly ClusterName[]): Promise<ClusterName> =>
  first === 'lockstep' && (await whyNoLockstep()) !== undefined ? second! : first!

export interface EnvironmentOptions {
  /** Provides the containers. By default, new ones are started for this run. */
  readonly containers?: Pick<ClusterKind, 'up'> | undefined
  readonly machine?: MachineOptions
  readonly lockstep?: LockstepControls
}

/**
 * Creates the environment of a run. Loads only the code of the chosen backend.
 * @throws UsageError if the system cannot run there; EnvironmentError if Docker or QEMU is unavailable
 */
export const createEnvironment = async (
  found: ResolvedSystem,
  run: RunRecord,
  { containers, machine, lockstep = {} }: EnvironmentOptions = {},
): Promise<Environment | RemoteEnvironment> => {
  await chooseCluster(found, run.cluster, () => false)
  if (found.cluster !== undefined) return found.cluster.createEnvironment(run, lockstep)
  if (run.cluster === 'sim') return simulatedEnvironment(run)
  const { requireEngine, requireAnsweringEngine } = await import(
    '../backends/docker/require-engine.ts'
  )
  if (run.cluster === 'lockstep') {
    const { lockstepServerEnvironment } = await import(
      '../backends/lockstep/servers/environment.ts'
    )
    const work = [
      lockstepServerEnvironment(found.source!, found.catalog, run, lockstep),
      requireAnsweringEngine(),
    ] as const
    return (await settleAll(work))[0]
  }
  if (run.cluster === 'vm') {
    const { machineEnvironment } = await import('../backends/vm/machine.ts')
    const work = [machineEnvironment(found.source!, machine), requireAnsweringEngine()] as const
    return (await settleAll(work))[0]
  }
  if (containers !== undefined) return realEnvironment(containers)
  await requireEngine()
  return realEnvironment((await import('../backends/docker/docker.ts')).dockerCluster)
}
