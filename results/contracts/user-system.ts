/** A user's own system, as the command line, `schism.config.ts`, `run.json` and findings all describe it. */

import { z } from 'zod'
import { omitUndefined } from '../defined.ts'
import { findSystemFile, isSshSystem } from './system-kinds.ts'

const texts = z.array(z.string()).readonly()
const name = z.string().exactOptional().describe('name in results')
const client = {
  client: z.string().describe('NAME or NAME:ARGUMENT'),
  askLeader: z.boolean().exactOptional().describe('whether to ask each node if it leads'),
}

export const composeSystem = z.strictObject({
  compose: texts.describe('compose files; later ones win'),
  envFiles: texts.exactOptional().describe('files of variables, instead of .env'),
  services: texts.describe('globs of the services that take faults'),
  clientServices: texts.exactOptional().describe('globs of the services that clients connect to'),
  ...client,
  helpers: texts.exactOptional().describe('globs of further services to start'),
  port: z.int().min(1).max(65_535).exactOptional().describe('port for clients'),
  allowCapabilities: texts.exactOptional().describe('capabilities and routes that the file may ask for'),
  allowMounts: texts.exactOptional().describe('folders outside the project that containers may mount'),
  name,
})
export type ComposeSystem = z.infer<typeof composeSystem>

export const programSystem = z.strictObject({
  program: z.string().describe('file, or command with its arguments'),
  workload: z.string().describe("the workload that it implements, by Maelstrom's name"),
  nodeNames: z.string().exactOptional().describe('separated by commas; default: n0, n1 and so on'),
  name,
})

const tlsOptions = z.object({
  tls: z.boolean().exactOptional().describe('whether clients connect through TLS'),
  tlsCa: z.string().exactOptional().describe('file of the authority that has signed the servers'),
  tlsCert: z.string().exactOptional().describe("file of the clients' certificate"),
  tlsKey: z.string().exactOptional().describe("file of the clients' key"),
})
export type TlsOptions = z.infer<typeof tlsOptions>

export const hostsSystem = z.strictObject({
  hosts: texts.describe('HOST, HOST:PORT or NAME=HOST:PORT'),
  ...client,
  faultCommand: texts.exactOptional(),
  healCommand: texts.exactOptional(),
  evidenceCommand: texts.exactOptional(),
  ...tlsOptions.shape,
  name,
})

export const sshSystem = z.strictObject({
  system: z.string().describe('name of a built-in system, or file of your own'),
  hosts: texts.describe('[NODE=][USER@]HOST[/ADDRESS], for ssh'),
  ports: texts.describe('all ports of the nodes, each as PORT or FIRST-LAST'),
  sshConfig: z.string().exactOptional().describe('file for ssh -F'),
  attach: z.boolean().exactOptional().describe('whether the nodes already run'),
  startCommand: z.string().exactOptional().describe('starts an attached node on its host'),
  logCommand: z.string().exactOptional().describe('follows the log of an attached node on its host'),
  ...tlsOptions.shape,
})
export type SshSystem = z.infer<typeof sshSystem>

/** The schema of a user's system. A plain string is the path of a file that exports a system. */
export const userSystem = z.union([z.string(), composeSystem, programSystem, hostsSystem, sshSystem])
export type UserSystem = z.infer<typeof userSystem>

/**
 * Maps each field to its command-line option, in command order. The workload is missing because it is a run parameter.
 */
export const systemOptionNames = {
  program: 'program',
  nodeNames: 'node-names',
  hosts: 'hosts',
  ports: 'ports',
  sshConfig: 'ssh-config',
  attach: 'attach',
  startCommand: 'start-command',
  logCommand: 'log-command',
  tls: 'tls',
  tlsCa: 'tls-ca',
  tlsCert: 'tls-cert',
  tlsKey: 'tls-key',
  compose: 'compose',
  envFiles: 'env-file',
  services: 'service',
  clientServices: 'client-service',
  client: 'client',
  helpers: 'helper',
  port: 'port',
  allowCapabilities: 'allow-capability',
  allowMounts: 'allow-mount',
  name: 'name',
  askLeader: 'ask-leader',
  faultCommand: 'fault-command',
  healCommand: 'heal-command',
  evidenceCommand: 'evidence-command',
} as const

/** The command-line arguments that specify a system. */
export const formatSystem = (system: UserSystem): readonly string[] => {
  if (typeof system === 'string') return [system]
  const options = Object.entries(systemOptionNames).flatMap(([field, option]) =>
    [(system as Readonly<Record<string, unknown>>)[field] || []]
      .flat()
      .flatMap((value) => (value === true ? [`--${option}`] : [`--${option}`, String(value)])),
  )
  return isSshSystem(system) ? [system.system, ...options] : options
}

/** Applies `move` to a system's paths. For a program, it is applied to every word of the command. */
export const mapPaths = (system: UserSystem, move: (path: string) => string): UserSystem => {
  if (typeof system === 'string') return move(system)
  if ('program' in system) return { ...system, program: system.program.split(' ').map(move).join(' ') }
  if ('hosts' in system) {
    const { sshConfig, tlsCa, tlsCert, tlsKey }: TlsOptions & Partial<SshSystem> = system
    const paths = Object.entries(omitUndefined({ system: findSystemFile(system), sshConfig, tlsCa, tlsCert, tlsKey }))
    return { ...system, ...Object.fromEntries(paths.map(([field, path]) => [field, move(path)])) }
  }
  const { compose, envFiles = [], allowMounts } = system
  return {
    ...system,
    compose: compose.map(move),
    envFiles: envFiles.map(move),
    ...(allowMounts && { allowMounts: allowMounts.map(move) }),
  }
}

/** Applies `move` to the paths of a run's system, workload and plug-ins. Returns only these fields. */
export const mapUserFiles = (
  run: { readonly userSystem?: UserSystem; readonly workloadFile?: string; readonly plugIns?: readonly string[] },
  move: (path: string) => string,
) =>
  omitUndefined({
    userSystem: run.userSystem && mapPaths(run.userSystem, move),
    workloadFile: run.workloadFile && move(run.workloadFile),
    plugIns: run.plugIns?.map(move),
  })
