/**
 * Makes a system of a Node library. The library runs in the worker nodes `w1`, `w2`, …, beside its database. Faults hit
 * both. Clients send their calls to the workers, and the workers record what the library does in a journal
 * (`journal.ts`).
 */
import { existsSync } from 'node:fs'
import { extname, join } from 'node:path'
import {
  bundle,
  type Claim,
  CONDA_NODE,
  type DataType,
  type Image,
  type NodeSpec,
  type Options,
  type OptionValues,
  type PartSettings,
  type System,
  UsageError,
  withParts,
} from '../../../harness/index.ts'
import { servers } from '../../shared/nodes.ts'
import { openWorkerClient, requireReadyWorkers, WORKER_PORT } from './client.ts'
import { type DatabaseName, databases } from './databases.ts'
import type { WorkerArguments } from './program.ts'

/** Package name → exact version. */
type Packages = Readonly<Record<string, string>>

export interface WorkerSystem<O extends Options = Options> {
  /** One line for `schism list`. */
  readonly summary: string
  /** The packages that workers get from npm. The version of the first one is the version of the system. */
  readonly packages: Packages
  /** For `--version`: each further version of the system, with the packages that differ. */
  readonly versions?: Readonly<Record<string, Packages>>
  /** A day such as `2026-12-28`, which pins the dependencies of the packages. Default: their newest versions. */
  readonly asOf?: string
  /**
   * The absolute path of the file whose default export is the `WorkerProgram`. Its imports are bundled, except for
   * `packages`.
   */
  readonly program: string
  /** A file that exports `wrap`, which makes the `WorkerProgram` from the default export of `program`. */
  readonly wrapper?: string
  readonly database?: PartSettings & { readonly name: DatabaseName }
  readonly options: O
  /** Environment variables of the workers. */
  readonly env?: Readonly<Record<string, string>>
  /**
   * The promise for each data type whose calls the program performs. It must name the same data types for all options.
   */
  claims(options: OptionValues<O>): { readonly [T in DataType]?: Claim }
}

/** This file is below `/opt`, so that Node finds the image's packages in `/opt/node_modules`. */
const MAIN = '/opt/worker/main.mjs'
const SHARED_FOLDER = '/shared'

/** Bundles the program with the runtime. A built-in program is compiled, so its `.ts` file may exist only as `.js`. */
const bundleWorker = async ({ program, wrapper, packages }: WorkerSystem): Promise<string> => {
  const file = [program, program.replace(/\.ts$/, '.js')].find((path) => existsSync(path))
  if (file === undefined) throw new UsageError(`program: ${program}: no such file`)
  const runtime = join(import.meta.dirname, `runtime${extname(import.meta.filename)}`)
  return bundle({
    file: join(import.meta.dirname, 'main.js'),
    text: [
      `import program from ${JSON.stringify(file)}`,
      `import { runWorker } from ${JSON.stringify(runtime)}`,
      wrapper ? `import { wrap } from ${JSON.stringify(wrapper)}` : 'const wrap = (same) => same',
      'await runWorker(wrap(program))',
    ].join('\n'),
    external: Object.keys(packages),
  })
}

const createSpec = (system: WorkerSystem): System['spec'] => {
  const { database, env = {} } = system
  let main: Promise<string> | undefined
  return ({ name }, peers, options): NodeSpec => {
    const given: WorkerArguments = {
      node: name,
      options,
      port: WORKER_PORT,
      sharedFolder: SHARED_FOLDER,
      ...(database ? databases[database.name].locate(peers) : { database: { kind: 'none' } }),
    }
    return {
      argv: ['node', MAIN, JSON.stringify(given)],
      env,
      files: { [MAIN]: () => (main ??= bundleWorker(system)) },
      isSupervised: true,
      settings: { volumes: [{ name: 'workers', to: SHARED_FOLDER }] },
    }
  }
}

/** @throws UsageError without a package, or for an unknown database */
export const defineWorkerSystem = async <const O extends Options>(
  declared: WorkerSystem<NoInfer<O>> & { readonly options: O },
): Promise<System> => {
  const given = declared as unknown as WorkerSystem
  const { summary, packages, versions = {}, asOf, database, options, claims } = given
  const [version] = Object.values(packages)
  if (version === undefined) throw new UsageError('packages: expected the library under test')
  const imageWith = (changed: Packages): Image => ({
    conda: [CONDA_NODE],
    modules: { versions: { ...packages, ...changed }, ...(asOf !== undefined && { asOf }) },
  })
  const defaults = Object.entries(options).map(([name, option]) => [name, option.default])
  const dataTypes = Object.keys(claims(Object.fromEntries(defaults)))
  const workers: System = {
    summary,
    image: imageWith({}),
    version,
    versions: Object.fromEntries(Object.entries(versions).map(([name, changed]) => [name, imageWith(changed)])),
    sizes: { default: 3, allowed: [1, 2, 3, 5] },
    options,
    members: (nodes) => servers('w')(nodes).map((member) => ({ ...member, role: 'worker' })),
    network: () => ({ ipv6: false, fixed: {} }),
    spec: createSpec(given),
    ready: requireReadyWorkers,
    // The database starts first, and a library may then run many migrations.
    readyMs: 180_000,
    clients: Object.fromEntries(dataTypes.map((type) => [type, openWorkerClient])),
    claims,
  }
  if (database === undefined) return workers
  const { name, ...settings } = database
  if (!Object.hasOwn(databases, name))
    throw new UsageError(`database: found ${name}, expected ${Object.keys(databases).join(', ')}`)
  const { role, load } = databases[name]
  const part = await load()
  return withParts(
    { ...workers, dependencies: [{ from: 'worker', to: role }] },
    { [role]: { ...part, ...settings, options: { ...part.options, ...settings.options } } },
  )
}
