/** Options that choose the system: one from the catalog, a file, services of a compose file, a program, or hosts. */

import type { Options } from 'yargs'
import { defined } from '../../results/defined.ts'
import { loadCatalog, loadPlugIn, namesOf } from '../catalog.ts'
import { UsageError } from '../errors.ts'
import { withOwnWorkloads } from '../judge/own-workloads.ts'
import { type GivenSystem, type ResolvedSystem, resolveSystem } from '../user-systems/resolve.ts'
import { type Arguments, valueOption } from './command.ts'

export const systemOptions: Readonly<Record<string, Options>> = {
  compose: valueOption('test services of this Docker Compose file; further files override it', {
    array: true,
  }),
  'env-file': valueOption(
    'with --compose: file with variables; default: .env beside the compose file',
    { array: true },
  ),
  service: valueOption("with --compose: services to test, as names or globs ('node*')", {
    array: true,
  }),
  client: valueOption(
    'with --compose or --hosts: client to use: NAME or stdio:COMMAND (see "schism list")',
  ),
  helper: valueOption(
    'with --compose: further services to start, though no tested service depends on them',
    { array: true },
  ),
  port: valueOption('with --compose: port for clients, if the file names several ports or none'),
  name: valueOption('name of your system in results; default: name of the file or folder'),
  'ask-leader': {
    type: 'boolean',
    describe: 'with the clients http and stdio: ask each node whether it leads',
  },
  program: valueOption(
    "test a Maelstrom program: a file or a command; --bin and Maelstrom's other options work too",
  ),
  hosts: valueOption(
    'test servers that already run: HOST:PORT or NAME=HOST:PORT, separated by commas',
  ),
  'fault-command': valueOption(
    'with --hosts: FAULT=COMMAND that injects a fault on {node}, {host}, {port}',
  ),
  'heal-command': valueOption('with --hosts: FAULT=COMMAND that heals the fault'),
  'evidence-command': valueOption(
    'with --hosts: FAULT=COMMAND that succeeds only while the fault is in effect',
  ),
}

/** The options that go with each way to give a system. */
const companions: Readonly<Record<string, readonly string[]>> = {
  compose: ['env-file', 'service', 'client', 'helper', 'port', 'name', 'ask-leader'],
  program: ['name'],
  hosts: ['client', 'name', 'ask-leader', 'fault-command', 'heal-command', 'evidence-command'],
}

/** These take long to load, and neither programs nor the other systems need them. */
const WITH_DRIVERS = ['systems', 'protocols'] as const

/** Finds the system and, if it is a file, the workload. @throws UsageError */
export const loadSystem = async (
  args: Arguments,
  variables: ResolvedSystem['variables'] = {},
): Promise<ResolvedSystem> => {
  const given = parseSystem(args)
  const system = typeof given === 'string' ? await loadPlugIn('systems', given) : undefined
  const loaded = await loadCatalog(undefined, system || args.text('program') ? WITH_DRIVERS : [])
  const catalog = system ? { ...loaded, systems: new Map([[given as string, system]]) } : loaded
  return resolveSystem(given, {
    catalog: await withOwnWorkloads(catalog, args.texts('workload')),
    folder: process.cwd(),
    variables,
  })
}

/** @throws UsageError if there is no system, or more than one */
export const parseSystem = (args: Arguments): GivenSystem => {
  const system = args.text('system')
  const given = Object.keys(systemOptions).filter((option) => args.texts(option).length > 0)
  const [way, other] = given.filter((option) => option in companions)
  const place = `--${way} ${args.texts(way ?? '')[0]}`
  if (way !== undefined && (other ?? system) !== undefined)
    throw new UsageError(
      `${place}: cannot be combined with ${other === undefined ? `the system ${system}` : `--${other}`}`,
    )
  const astray = given.find((option) => option !== way && !companions[way ?? '']?.includes(option))
  if (astray !== undefined) {
    const ways = Object.keys(companions).filter((one) => companions[one]!.includes(astray))
    throw new UsageError(`--${astray}: only works with --${ways.join(' or --')}`)
  }
  if (system !== undefined) return system
  if (way === undefined)
    throw new UsageError(
      'expected a system from "schism list", a file (./my-system.ts), --compose FILE, --program FILE or --hosts HOST:PORT',
    )
  const demand = (option: string, value: string): string => {
    if (args.list(option).length === 0)
      throw new UsageError(`${place}: expected --${option} ${value}`)
    return option
  }
  const name = args.text('name')
  if (name !== undefined && !/^[a-z0-9][a-z0-9_-]*$/.test(name))
    throw new UsageError(`--name ${name}: expected lowercase letters, digits, - and _`)
  const common = defined({
    name,
    askLeader: args.answer('ask-leader'),
  })
  if (way === 'program') {
    const workload = args.text(
      demand('workload', `and one of ${namesOf('programWorkloads').join(', ')}`),
    )!
    return { ...common, program: args.text('program')!, workload }
  }
  if (way === 'hosts')
    return {
      ...{
        ...common,
        hosts: args.list(demand('hosts', 'HOST:PORT')),
        client: args.text(demand('client', 'NAME'))!,
      },
      faultCommand: args.texts('fault-command'),
      healCommand: args.texts('heal-command'),
      evidenceCommand: args.texts('evidence-command'),
    }
  return {
    ...{ ...common, compose: args.texts('compose'), envFiles: args.texts('env-file') },
    services: args.list(demand('service', 'GLOB')),
    client: args.text(demand('client', 'NAME'))!,
    helpers: args.list('helper'),
    ...defined({ port: args.whole('port', 1, 65_535) }),
  }
}
