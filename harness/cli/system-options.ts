/** Options that choose the system: one from the catalog, a file, services of a compose file, a program, or hosts. */

import type { UserSystem } from '../../results/contracts/user-system.ts'
import { omitUndefined } from '../../results/defined.ts'
import { listPlugInNames } from '../base/catalog.ts'
import { UsageError } from '../base/errors.ts'
import type { SystemRequest } from '../commands/system.ts'
import { findTestFile, suggestTestFile } from '../targets/test-file.ts'
import { type Arguments, type CommandOptions, DURATION_HINT, splitLists, TIME_UNIT } from './command.ts'
import { parsePairs, type planOption, type plugInOptions } from './shared-options.ts'

export const systemArgument = {
  system: {
    type: 'text',
    summary:
      'test file, system (see "schism list") or file of a system; default: the *.schism.js or .ts in this folder',
  },
} as const satisfies CommandOptions

const text = { type: 'text', group: 'system' } as const

export const systemOptions = {
  compose: {
    ...text,
    summary: 'test services of a compose file or of Kubernetes manifests; repeatable',
    repeats: 'words',
  },
  'env-file': {
    ...text,
    summary: 'with --compose: file with variables; default: .env beside the compose file',
    repeats: 'words',
  },
  service: {
    ...text,
    summary: "with --compose: services that take faults, as names or globs ('node*'); default: the only one",
    repeats: 'words',
  },
  'client-service': {
    ...text,
    summary: 'with --compose: services that clients connect to; default: those of --service',
    repeats: 'words',
  },
  client: {
    ...text,
    summary: 'with --compose or --hosts: client to use: NAME or stdio:COMMAND (see "schism list")',
  },
  helper: {
    ...text,
    summary: 'with --compose: further services to start, though no tested service depends on them',
    repeats: 'words',
  },
  port: {
    type: 'integer',
    min: 1,
    max: 65_535,
    summary: 'with --compose: port for clients, if the file names several ports or none',
    group: 'system',
  },
  'allow-capability': {
    ...text,
    summary: 'with --compose: grant a right that the file asks for, such as NET_ADMIN',
    repeats: 'option',
  },
  'allow-mount': {
    ...text,
    summary: 'with --compose: allow the mount of a folder outside the project',
    repeats: 'option',
  },
  name: { ...text, summary: 'name of your system in results; default: name of the file or folder' },
  'ask-leader': {
    type: 'flag',
    summary: 'with the clients http and stdio: ask each node whether it leads',
    group: 'system',
  },
  program: {
    ...text,
    summary: "test a Maelstrom program: a file or a command; --bin and Maelstrom's other options work too",
  },
  'node-names': {
    ...text,
    summary: 'with --program: names of the nodes, separated by commas; default: n0, n1 and so on',
  },
  hosts: {
    ...text,
    summary: 'your own machines, separated by commas: [USER@]HOST for a system over ssh, or HOST:PORT with --client',
    repeats: 'option',
  },
  ports: {
    ...text,
    summary: 'with a system and --hosts: all ports of the nodes, such as 2379,2380 or 9100-9200',
    repeats: 'option',
  },
  'ssh-config': { ...text, summary: 'configuration file for ssh to --hosts' },
  attach: {
    type: 'flag',
    summary: 'with a system and --hosts: test the processes that already listen on the first of --ports',
    group: 'system',
  },
  'start-command': { ...text, summary: 'with --attach: command that starts a killed node on its host' },
  'log-command': { ...text, summary: "with --attach: command that follows a node's log on its host" },
  tls: { type: 'flag', summary: "with --hosts: carry the clients' connections over TLS", group: 'system' },
  'tls-ca': { ...text, summary: 'with --hosts: PEM file of the authority that has signed the servers; implies --tls' },
  'tls-cert': { ...text, summary: "with --hosts: PEM file of the clients' certificate; implies --tls" },
  'tls-key': { ...text, summary: 'with --tls-cert: PEM file of its key' },
  'fault-command': {
    ...text,
    summary: 'with --hosts: FAULT=COMMAND that injects a fault on {node}, {host}, {port}',
    repeats: 'option',
  },
  'heal-command': {
    ...text,
    summary: 'with --hosts: FAULT=COMMAND that heals the fault',
    repeats: 'option',
  },
  'evidence-command': {
    ...text,
    summary: 'with --hosts: FAULT=COMMAND that succeeds only while the fault is in effect',
    repeats: 'option',
  },
} as const satisfies CommandOptions

type SystemOption = keyof typeof systemOptions
export type SystemArguments = Arguments<typeof systemArgument & typeof systemOptions>

const tlsOptions: readonly SystemOption[] = ['tls', 'tls-ca', 'tls-cert', 'tls-key']

const readTlsOptions = (args: SystemArguments) =>
  omitUndefined({ tls: args.tls, tlsCa: args['tls-ca'], tlsCert: args['tls-cert'], tlsKey: args['tls-key'] })

/** The options that are allowed with `--compose`, `--program` and `--hosts`. */
const companions: Readonly<Partial<Record<SystemOption, readonly SystemOption[]>>> = {
  compose: [
    'env-file',
    'service',
    'client-service',
    'client',
    'helper',
    'port',
    'allow-capability',
    'allow-mount',
    'name',
    'ask-leader',
  ],
  program: ['name', 'node-names'],
  hosts: ['client', 'name', 'ask-leader', 'fault-command', 'heal-command', 'evidence-command', ...tlsOptions],
}

const sshOptions: readonly SystemOption[] = ['ports', 'ssh-config', 'attach', 'start-command', 'log-command']

/** Parses the system, parameters and options of a test or a hunt. @throws UsageError */
export const parseSystemRequest = (
  args: SystemArguments & Arguments<typeof plugInOptions & typeof planOption>,
): SystemRequest => ({
  system: parseSystem(withTestFile(args)),
  parameters: args.parameters,
  options: parsePairs(args.option),
  planFile: args.plan,
  plugIns: args['plug-in'],
})

const withTestFile = (args: SystemArguments): SystemArguments => {
  const isChosen = [args.system, args.compose, args.program, args.hosts].flat().some(Boolean)
  return isChosen ? args : { ...args, ...omitUndefined({ system: findTestFile() }) }
}

/** Returns the system that the arguments choose. @throws UsageError if they choose none, or more than one */
export const parseSystem = (args: SystemArguments): UserSystem => {
  const { system, name } = args
  const valuesOf = (option: SystemOption) => [args[option] ?? []].flat()
  const all = Object.keys(systemOptions) as readonly SystemOption[]
  const given = all.filter((option) => valuesOf(option).length > 0)
  const [way, other] = given.filter((option) => option in companions)
  const place = way && `--${way} ${valuesOf(way)[0]}`
  if (way === 'program' && system !== undefined && !listPlugInNames('systems').includes(system))
    throw new UsageError(
      `unexpected argument "${system}"; put a command in quotes: --program '${args.program} ${system}'`,
    )
  if (way === 'hosts' && system !== undefined) return parseSshSystem(refuseStrayValue(system, args), args, given)
  const ofSsh = given.find((option) => sshOptions.includes(option))
  if (ofSsh !== undefined) throw new UsageError(`--${ofSsh}: only works with a system and --hosts`)
  if (way !== undefined && (other ?? system) !== undefined)
    throw new UsageError(
      `${place}: cannot be combined with ${other === undefined ? `the system ${system}` : `--${other}`}`,
    )
  const astray = given.find((option) => option !== way && !(way && companions[way]!.includes(option)))
  if (astray !== undefined) {
    const ways = all.filter((one) => companions[one]?.includes(astray))
    throw new UsageError(`--${astray}: only works with --${ways.join(' or --')}`)
  }
  if (system !== undefined) return refuseStrayValue(system, args)
  if (way === undefined)
    throw new UsageError(
      'expected a test file ("schism init" writes one), a system from "schism list", a file (./my-system.ts), ' +
        `--compose FILE, --program FILE or --hosts HOST:PORT${suggestTestFile()}`,
    )
  if (name !== undefined && !/^[a-z0-9][a-z0-9_-]*$/.test(name))
    throw new UsageError(`--name ${name}: expected lowercase letters, digits, - and _`)
  const demand = <T extends string | readonly string[]>(value: T | undefined, what: string): T => {
    if (value === undefined || value.length === 0) throw new UsageError(`${place}: expected ${what}`)
    return value
  }
  if (way === 'program') {
    const known = listPlugInNames('programWorkloads').join(', ')
    const workload = demand(args.parameters.workload, `--workload and one of ${known}`)
    return {
      program: args.program!,
      workload,
      ...omitUndefined({ name, nodeNames: args['node-names'] }),
    }
  }
  const clients =
    `--client and one of ${listPlugInNames('protocols').join(', ')}; ` +
    'to call your own routes, write a test file ("schism init")'
  const common = omitUndefined({ name, askLeader: args['ask-leader'] })
  if (way === 'hosts')
    return {
      hosts: demand(splitLists(args.hosts), '--hosts HOST:PORT'),
      client: demand(args.client, clients),
      ...common,
      ...readTlsOptions(args),
      ...withoutEmpty({
        faultCommand: args['fault-command'],
        healCommand: args['heal-command'],
        evidenceCommand: args['evidence-command'],
      }),
    }
  return {
    compose: args.compose,
    services: splitLists(args.service),
    client: demand(args.client, clients),
    ...common,
    ...withoutEmpty({
      envFiles: args['env-file'],
      clientServices: splitLists(args['client-service']),
      helpers: splitLists(args.helper),
      allowCapabilities: splitLists(args['allow-capability']),
      allowMounts: args['allow-mount'],
    }),
    ...omitUndefined({ port: args.port }),
  }
}

const parseSshSystem = (system: string, args: SystemArguments, given: readonly SystemOption[]): UserSystem => {
  const astray = given.find((option) => !['hosts', ...sshOptions, ...tlsOptions].includes(option))
  if (astray !== undefined) throw new UsageError(`--${astray}: cannot be combined with the system ${system}`)
  const [hosts, ports] = [splitLists(args.hosts), splitLists(args.ports)]
  if (ports.length === 0)
    throw new UsageError(
      '--hosts: expected --ports with all ports of the nodes, such as --ports 2379,2380; schism touches no others',
    )
  const { attach, 'ssh-config': sshConfig, 'start-command': startCommand, 'log-command': logCommand } = args
  return {
    system,
    hosts,
    ports,
    ...omitUndefined({ sshConfig, attach, startCommand, logCommand }),
    ...readTlsOptions(args),
  }
}

/**
 * A second word after an option is taken for the system.
 * @throws UsageError if it looks like a part of that option's value
 */
const refuseStrayValue = (system: string, { parameters: { faults } }: SystemArguments): string => {
  if (faults !== undefined && listPlugInNames('faults').includes(system))
    throw new UsageError(`${system} is a fault; separate faults by commas: --faults ${faults.join()},${system}`)
  if (TIME_UNIT.test(system)) throw new UsageError(`unexpected argument "${system}"; ${DURATION_HINT}`)
  return system
}

const withoutEmpty = <T extends Record<string, readonly string[]>>(lists: T): Partial<T> =>
  Object.fromEntries(Object.entries(lists).filter(([, list]) => list.length > 0)) as Partial<T>
