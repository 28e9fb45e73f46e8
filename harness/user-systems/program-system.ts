/** Turns a program that speaks Maelstrom's protocol into a system: `schism test --program ./my-node --workload broadcast`. */

import { accessSync, constants, readFileSync, statSync } from 'node:fs'
import { basename, delimiter, extname, join, resolve } from 'node:path'
import { split } from 'shlex'
import { isClient } from '../../results/report/message-lines.ts'
import { MOST_NODES } from '../../results/run-parameters.ts'
import { type Catalog, find } from '../catalog.ts'
import { readInterpreter } from '../cluster/processes/interpreter.ts'
import { programOptions } from '../cluster/processes/options.ts'
import { processAbilities, processEnvironment } from '../cluster/processes/processes.ts'
import { serviceNames } from '../cluster/processes/services.ts'
import { failuresOf, UsageError } from '../errors.ts'
import { readOwnOptions } from '../options.ts'
import type { System } from '../plugin/system.ts'
import { type OwnCluster, withoutContainers } from './own-cluster.ts'

export interface ProgramSystem {
  /** A file, or a command with its arguments. */
  readonly program: string
  /** The one that the program implements, by Maelstrom's name. */
  readonly workload: string
  /** Separated by commas; default `n0`, `n1` and so on. */
  readonly nodeNames?: string
  /** Its name in results; default that of the file. */
  readonly name?: string
}

const USUAL_NODES = 5

/** Three times as long as Maelstrom waits after the last fault. */
const RECOVERY_MS = 30_000

/** The catalog has only the workload and the faults that work with it. @throws UsageError */
export const programSystem = (given: ProgramSystem, catalog: Catalog) => {
  const workload = find('workload', catalog.programWorkloads, given.workload)
  const argv = findCommand(given.program)
  const names = given.nodeNames === undefined ? undefined : parseNodeNames(given.nodeNames)
  const usualNodes = names?.length ?? USUAL_NODES
  const system: System = {
    ...withoutContainers,
    summary: given.program,
    version: 'program',
    sizes: {
      default: usualNodes,
      allowed: Array.from({ length: names?.length ?? MOST_NODES }, (_, nth) => nth + 1),
    },
    options: programOptions,
    members: (length) =>
      Array.from({ length }, (_, nth) => ({
        name: names?.[nth] ?? `n${nth}`,
        role: 'server',
        serves: true,
      })),
    hasMaelstromFaults: true,
    ready: async () => {},
    readyMs: RECOVERY_MS,
    clients: { program: workload.open },
    claims: () => ({ program: workload.claim }),
  }
  const cluster: OwnCluster = {
    name: 'programs',
    abilities: processAbilities,
    // Most programs keep nothing on disk, and Maelstrom delivers no message twice.
    usualAbilities: processAbilities.filter((one) => one !== 'processes' && one !== 'duplicate'),
    defaults: ({ nodes = usualNodes }) => ({
      timeLimitS: 6,
      rate: 50,
      concurrency: 2 * nodes,
      operationTimeoutMs: 5000,
    }),
    createEnvironment: ({ seed, members, options }) => {
      const setUp =
        workload.setUp?.(
          members.map(({ name }) => name),
          readOwnOptions(workload, options),
        ) ?? []
      return processEnvironment({ argv, seed, setUp, answerFields: workload.answerFields })
    },
  }
  const faults = new Map(
    [...catalog.faults].filter(([, { needs }]) =>
      needs.every((one) => processAbilities.includes(one)),
    ),
  )
  const file = basename(argv.findLast(isFile) ?? argv[0]!)
  return {
    ...{ name: given.name ?? file.replaceAll(/[^\w.-]/g, '-'), system, cluster },
    catalog: { ...catalog, faults, workloads: new Map([[given.workload, workload]]) },
  }
}

/** A name becomes a file among the logs, an address in messages, and a target of faults. @throws UsageError */
const parseNodeNames = (text: string): readonly string[] => {
  const names = text.split(',')
  const wrong = (why: string) => new UsageError(`node names ${JSON.stringify(text)}: ${why}`)
  for (const [nth, name] of names.entries()) {
    if (!/^[a-z][\w.-]{0,39}$/i.test(name))
      throw wrong('expected a number of nodes, or names such as n1,n2,n3')
    if (isClient(name) || [...serviceNames, 'clients', 'messages'].includes(name))
      throw wrong(`${name} is reserved`)
    if (names.indexOf(name) < nth) throw wrong(`${name} occurs twice`)
  }
  return names
}

/** For scripts that cannot start by themselves. */
const interpreters: Readonly<Record<string, string>> = {
  ...{ '.js': process.execPath, '.mjs': process.execPath, '.cjs': process.execPath },
  ...{ '.py': 'python3', '.rb': 'ruby', '.sh': 'bash' },
}

const isFile = (path: string): boolean => {
  try {
    return statSync(path).isFile()
  } catch {
    return false
  }
}

const isOnPath = (command: string): boolean =>
  command === basename(command) &&
  (process.env.PATH ?? '').split(delimiter).some((folder) => isFile(join(folder, command)))

const findCommand = (program: string): readonly string[] => {
  const wrong = (why: string) => new UsageError(`--program ${program}: ${why}`)
  const [unsplit] = isFile(program) ? [] : failuresOf(() => split(program))
  if (unsplit !== undefined) throw wrong(unsplit)
  const [first = '', ...rest] = isFile(program) ? [program] : split(program)
  const isWindows = process.platform === 'win32'
  if (!isFile(first)) {
    if (isWindows || isOnPath(first)) return [first, ...rest]
    throw wrong('no such file or command')
  }
  const isExecutable = failuresOf(() => accessSync(first, constants.X_OK)).length === 0
  const interpreter = interpreters[extname(first)]
  if (
    interpreter !== undefined &&
    (isWindows || !isExecutable || !readFileSync(first, 'utf8').startsWith('#!'))
  )
    return [interpreter, resolve(first), ...rest]
  // The first line of a script often names the place that the interpreter has on its author's machine.
  const [named = '', ...flags] = readInterpreter(first)
  if (isExecutable && named !== '' && !isFile(named) && isOnPath(basename(named)))
    return [basename(named), ...flags, resolve(first), ...rest]
  if (isExecutable) return [resolve(first), ...rest]
  throw wrong(
    "not executable: compile it, use chmod +x, or give a command such as 'java -jar node.jar'",
  )
}
