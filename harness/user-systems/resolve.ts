/**
 * Finds the system that a user gives: by its name in the catalog, as a TypeScript file, as services of a compose
 * file, as a program, or as hosts.
 */
import { isAbsolute, join, resolve } from 'node:path'
import type { RunRecord } from '../../results/run.ts'
import { type Catalog, find, findPlugInFile, namesOf } from '../catalog.ts'
import { type Environment, realEnvironment } from '../cluster/cluster.ts'
import { dockerCluster } from '../cluster/docker/docker.ts'
import { requireEngine, requireLocalEngine } from '../cluster/docker/require-engine.ts'
import { simulatedEnvironment } from '../cluster/sim/sim.ts'
import { UsageError } from '../errors.ts'
import { loadUserFile, looksLikeFile } from '../judge/user-file.ts'
import type { System } from '../plugin/system.ts'
import { settleAll } from '../promises.ts'
import type { RemoteEnvironment } from '../run/run.ts'
import type { SystemSource } from '../vm/guest-program.ts'
import { type MachineOptions, machineEnvironment } from '../vm/machine.ts'
import type { ComposeSystem } from './compose-system.ts'
import { type HostsSystem, hostsSystem } from './hosts-system.ts'
import type { OwnCluster } from './own-cluster.ts'
import { type ProgramSystem, programSystem } from './program-system.ts'

export { looksLikeFile } from '../judge/user-file.ts'

/** A text is the name of a system in the catalog, or the path of a file (`./my-system.ts`). */
export type GivenSystem = string | ComposeSystem | ProgramSystem | HostsSystem

export interface ResolvedSystem {
  /** Its name in the catalog, on reports and in results. */
  readonly name: string
  readonly system: System
  /** Absent: it runs in containers, or in the simulation. */
  readonly cluster?: OwnCluster
  /** How the deterministic machine loads it; absent if it has its own cluster. */
  readonly source?: SystemSource
  /** The catalog that was given, with this system in it. */
  readonly catalog: Catalog
  /** The words for it on the command line, after `schism test`. */
  readonly words: readonly string[]
  /** What differs from the compose file, one line each, to be shown before the run. */
  readonly remarks: readonly string[]
  /** The environment variables that the system depends on: a repeated run needs them too. */
  readonly variables: Readonly<Record<string, string>>
}

/** Finds a system. @param folder relative paths begin there @throws UsageError in one line that names the place */
export const resolveSystem = async (
  given: GivenSystem,
  {
    catalog,
    folder,
    variables,
  }: {
    readonly catalog: Catalog
    readonly folder: string
    readonly variables?: ResolvedSystem['variables']
  },
): Promise<ResolvedSystem> => {
  // Messages show the path as the user gave it, if that still means the same.
  const at = (path: string): string =>
    isAbsolute(path) || folder === process.cwd() ? path : join(folder, path)
  if (typeof given !== 'string' && !('compose' in given)) {
    const own = 'program' in given ? programSystem(given, catalog) : hostsSystem(given, catalog)
    const added = addToCatalog(own.name, own.system, own.catalog)
    return { ...added, cluster: own.cluster, words: wordsOf(given), remarks: [], variables: {} }
  }
  if (typeof given !== 'string') {
    const { compose, envFiles = [] } = given
    const { composeSystem } = await import('./compose-system.ts')
    const { name, system, ...more } = composeSystem(
      { ...given, compose: compose.map(at), envFiles: envFiles.map(at) },
      catalog,
      { ...process.env, ...variables },
    )
    return { ...addToCatalog(name, system, catalog), words: wordsOf(given), ...more }
  }
  const source = { file: findPlugInFile('systems', given) ?? resolve(at(given)) }
  const common = { source, words: [given], remarks: [], variables: {} }
  if (!looksLikeFile(given)) {
    const system = find('system', catalog.systems, given)
    return { name: given, system, catalog, ...common }
  }
  const { name, plugIn: system } = await loadUserFile<System>('system', at(given))
  return { ...addToCatalog(name, system, catalog), ...common }
}

/** Where a run takes place. @throws EnvironmentError if it needs containers, and no engine answers */
export const createEnvironment = async (
  found: ResolvedSystem,
  run: RunRecord,
): Promise<Environment | RemoteEnvironment> => {
  if (run.cluster === 'vm') return createMachine(found)
  if (found.cluster !== undefined) return found.cluster.createEnvironment(run)
  if (run.cluster === 'sim') return simulatedEnvironment(run)
  await requireEngine()
  return realEnvironment(dockerCluster)
}

/** @throws UsageError if the system needs programs of the host; EnvironmentError without QEMU or an engine */
export const createMachine = async (
  { source, words }: ResolvedSystem,
  options?: MachineOptions,
): Promise<RemoteEnvironment> => {
  if (source === undefined || source.protocol === 'stdio')
    throw new UsageError(
      `--cluster vm: cannot be combined with ${source ? '--client stdio' : words[0]}, because the machine cannot reach the host`,
    )
  const [environment] = await settleAll([
    machineEnvironment(source, options),
    requireLocalEngine(),
  ] as const)
  return environment
}

/** Whether a system can be simulated. @throws UsageError if it cannot, but the option `asked` demands it */
export const canSimulate = (
  { name, system }: ResolvedSystem,
  asked: string | undefined,
): boolean => {
  const can = system.program !== undefined
  if (asked !== undefined && !can)
    throw new UsageError(
      `${asked}: cannot simulate ${name}, only the reference systems in "schism list"`,
    )
  return can
}

/** Adds a system to the catalog, under another name if schism has a system of that name. */
const addToCatalog = (
  wanted: string,
  system: System,
  catalog: Catalog,
): Pick<ResolvedSystem, 'name' | 'system' | 'catalog'> => {
  const name =
    catalog.systems.has(wanted) || namesOf('systems').includes(wanted) ? `own-${wanted}` : wanted
  return {
    name,
    system,
    catalog: { ...catalog, systems: new Map([...catalog.systems, [name, system]]) },
  }
}

/** The options that give this system, in their order. The workload is a parameter of the run. */
const optionNames = {
  ...{
    program: 'program',
    hosts: 'hosts',
    compose: 'compose',
    envFiles: 'env-file',
    services: 'service',
  },
  ...{
    client: 'client',
    helpers: 'helper',
    port: 'port',
    name: 'name',
    askLeader: 'ask-leader',
  },
  ...{
    faultCommand: 'fault-command',
    healCommand: 'heal-command',
    evidenceCommand: 'evidence-command',
  },
}

const wordsOf = (given: object): readonly string[] =>
  Object.entries(optionNames).flatMap(([field, option]) =>
    [(given as Readonly<Record<string, unknown>>)[field] || []]
      .flat()
      .flatMap((value) => (value === true ? [`--${option}`] : [`--${option}`, String(value)])),
  )
