/** Ensures that a worker runs exactly what its coordinator would: the same schism build and the same user files. */

import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { execaSync } from 'execa'
import type { RunSpec, SystemSpec } from '../../../results/contracts/run.ts'
import { withForwardSlashes } from '../../../results/platform.ts'
import { computeDigest } from '../../base/digest.ts'
import { explainVariable, listReferences } from '../../base/secret-references.ts'
import { version } from '../../base/version.ts'

export interface RunInputs {
  /** schism's version, with a digest of its code. */
  readonly schism: string
  /** Path → digest, for the files that runs read. */
  readonly files: Readonly<Record<string, string>>
  /**
   * The git commit of the working directory. Set only if runs read user files, since those may import or build other
   * files.
   */
  readonly commit?: string | undefined
  /** The environment variables that the runs need. Each worker must set them itself, because jobs carry no secrets. */
  readonly variables?: readonly string[] | undefined
}

const CODE = ['checkers', 'results', 'harness', 'workloads', 'nemesis', 'systems']

let build: string | undefined
let onDisk: { readonly stamp: number | undefined; readonly build: string } | undefined

/** Hashes schism's code (about 0.2 s), because clones with different code have the same version number. */
const hashBuild = (): string => {
  const root = join(import.meta.dirname, '../../..')
  const readCode = (folder: string): readonly Buffer[] =>
    readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' })
      .map(withForwardSlashes)
      .filter((path) => path.endsWith('.js') && !/(^|\/)(page|testing)\//.test(path))
      .toSorted()
      .map((path) => readFileSync(join(root, folder, path)))
  return `${version}+${computeDigest(...CODE.flatMap(readCode)).slice(0, 8)}`
}

/** Hashes the code again only after a build or an installation. Each of these writes this module's file anew. */
const readBuild = (): string => {
  const stamp = statSync(new URL(import.meta.url), { throwIfNoEntry: false })?.ctimeMs
  if (onDisk === undefined || onDisk.stamp !== stamp) onDisk = { stamp, build: hashBuild() }
  return onDisk.build
}

/** Returns schism's version and code digest, cached from the first call. */
export const identifyBuild = (): string => {
  build ??= readBuild()
  return build
}

/** The user files that a run reads. Includes every argument of a program's command, even those that are not files. */
export const listUserFiles = (spec: SystemSpec): readonly string[] => [
  ...listSystemFiles(spec.userSystem),
  ...listPlugInFiles(spec),
]

export const listPlugInFiles = ({ workloadFile, plugIns = [] }: SystemSpec): readonly string[] => [
  ...(workloadFile === undefined ? [] : [workloadFile]),
  ...plugIns,
]

const listSystemFiles = (system: SystemSpec['userSystem']): readonly string[] => {
  if (typeof system !== 'object') return system === undefined ? [] : [system]
  if ('compose' in system)
    return [...system.compose, ...(system.envFiles ?? []), join(dirname(system.compose[0]!), '.env')]
  return 'program' in system ? system.program.split(' ') : []
}

/**
 * The environment variables that a worker must have for these runs. Omits variables that are unset in this process too:
 * they may be typos, and the command would wait forever for a worker that has them.
 */
export const listNeededVariables = (runs: readonly (SystemSpec & Partial<Pick<RunSpec, 'options'>>)[]): string[] => {
  const names = runs.flatMap(({ userSystem, options, variables = {} }) => [
    ...listReferences(JSON.stringify([userSystem, options])),
    ...Object.keys(variables).filter((name) => variables[name] === null),
  ])
  return [...new Set(names)].filter((name) => name in process.env)
}

const digestFile = (path: string): string | undefined =>
  existsSync(path) && statSync(path).isFile() ? computeDigest(readFileSync(path)) : undefined

const readCommit = (): string | undefined =>
  execaSync('git', ['rev-parse', 'HEAD'], { reject: false }).stdout?.match(/^\w{40,}$/)?.[0]

/**
 * Identifies the schism build and the user files that workers must match. @param paths entries that are not files are
 * ignored
 */
export const readInputs = (paths: readonly string[]): RunInputs => {
  const files = [...new Set(paths)].flatMap((path) => {
    const digest = digestFile(path)
    return digest === undefined ? [] : [[path, digest] as const]
  })
  const commit = files.length === 0 ? undefined : readCommit()
  return { schism: identifyBuild(), files: Object.fromEntries(files), commit }
}

/** Says how this process differs from the coordinator, and what to do; undefined if it does not. */
export const describeInputMismatch = (inputs: RunInputs): string | undefined => {
  const { schism, files, commit, variables = [] } = inputs
  if (schism !== identifyBuild())
    return `it has schism ${identifyBuild()}, expected ${schism}; install that version and start it again`
  // Check the files again, because each run loads schism's code from the disk.
  if (schism !== readBuild()) return 'its schism has changed on the disk; start it again'
  const advice = `start it in a checkout of the same commit, not in ${process.cwd()}`
  for (const [path, digest] of Object.entries(files)) {
    const own = digestFile(path)
    if (own !== digest)
      return `${path} ${own === undefined ? 'is missing there' : 'has other content there'}; ${advice}`
  }
  const missing = variables.find((name) => !(name in process.env))
  if (missing !== undefined)
    return `${explainVariable(missing)} is not set there, and jobs carry no secrets; set it and start the worker again`
  const own = commit && readCommit()
  if (own === undefined || own === commit) return undefined
  return `it is at commit ${own.slice(0, 10)}, expected ${commit!.slice(0, 10)}; check that out`
}
