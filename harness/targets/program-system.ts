/** Turns a program that speaks Maelstrom's protocol into a system: `schism test --program ./my-node --workload broadcast`. */

import { readFileSync } from 'node:fs'
import { basename, extname, resolve } from 'node:path'
import { splitCommand } from '../../results/command-line.ts'
import { isClient } from '../../results/report/message-lines.ts'
import { type ClusterName, MAX_NODES } from '../../results/run-parameters.ts'
import { supervisedAbilities } from '../backends/lockstep/faults.ts'
import { lockstepProgramEnvironment } from '../backends/lockstep/programs.ts'
import { realTimeProgramEnvironment } from '../backends/programs/real-time.ts'
import { readInterpreter } from '../backends/shared/maelstrom/interpreter.ts'
import { programOptions } from '../backends/shared/maelstrom/options.ts'
import { processAbilities } from '../backends/shared/maelstrom/processes.ts'
import { serviceNames } from '../backends/shared/maelstrom/services.ts'
import { type Catalog, requirePlugIn } from '../base/catalog.ts'
import { catchMessages, EnvironmentError, UsageError } from '../base/errors.ts'
import { readOwnOptions } from '../base/options.ts'
import {
  findOnPath,
  findProgramFile,
  findPython,
  hasSignals,
  isExecutable,
  isFile,
} from '../base/platform.ts'
import { random } from '../base/random.ts'
import type { System } from '../plugin/system.ts'
import type { Topology } from '../plugin/topology.ts'
import { buildTopology } from '../run/schedule/topology.ts'
import { type ContainerlessBackend, containerlessSystemFields } from './own-cluster.ts'

export interface ProgramSystem {
  /** A file, or a command with its arguments. */
  readonly program: string
  /** The Maelstrom workload that the program implements. */
  readonly workload: string
  /** The node names, separated by commas. Default: `n0`, `n1` and so on. */
  readonly nodeNames?: string
  /** The system's name in results. Defaults to the file's name. */
  readonly name?: string
}

const DEFAULT_NODES = 5

const ABILITIES = [...processAbilities, ...supervisedAbilities]

/** How long a program may take to recover after the last fault. This is three times as long as Maelstrom waits. */
const RECOVERY_MS = 30_000

/** Builds a system from a Maelstrom program. Its catalog has only this workload and the applicable faults. @throws UsageError */
export const createProgramSystem = (given: ProgramSystem, catalog: Catalog) => {
  const workload = requirePlugIn('workload', catalog.programWorkloads, given.workload)
  const argv = findCommand(given.program)
  const names = given.nodeNames === undefined ? undefined : parseNodeNames(given.nodeNames)
  const usualNodes = names?.length ?? DEFAULT_NODES
  const system: System = {
    ...containerlessSystemFields,
    summary: given.program,
    version: 'program',
    sizes: {
      default: usualNodes,
      allowed: Array.from({ length: names?.length ?? MAX_NODES }, (_, nth) => nth + 1),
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
  const requireFaults = (faults: readonly string[], backend: ClusterName): void => {
    refusePauses(faults, catalog, buildTopology(system, usualNodes))
    if (backend !== 'lockstep') refuseSupervisedFaults(faults, catalog)
  }
  const cluster: ContainerlessBackend = {
    names: ['lockstep', 'programs'],
    abilities: ABILITIES,
    requireFaults,
    // By default, skip process faults and duplicates: most programs keep nothing on disk, and Maelstrom never duplicates.
    usualAbilities: processAbilities.filter((one) => one !== 'processes' && one !== 'duplicate'),
    defaults: ({ nodes = usualNodes }) => ({
      timeLimitS: 6,
      rate: 50,
      concurrency: 2 * nodes,
      operationTimeoutMs: 5000,
    }),
    createEnvironment: ({ cluster, seed, members, options, faults, timeLimitS }, controls) => {
      requireFaults(faults, cluster)
      const setUp =
        workload.setUp?.(
          members.map(({ name }) => name),
          readOwnOptions(workload, options),
        ) ?? []
      const program = { argv, seed, setUp, answerFields: workload.answerFields }
      return cluster === 'lockstep'
        ? lockstepProgramEnvironment(program, timeLimitS, controls)
        : realTimeProgramEnvironment(program)
    },
  }
  const faults = new Map(
    [...catalog.faults].filter(([, { needs }]) => needs.every((one) => ABILITIES.includes(one))),
  )
  const file = basename(argv.findLast(isFile) ?? argv[0]!)
  return {
    name: given.name ?? file.replaceAll(/[^\w.-]/g, '-'),
    system,
    cluster,
    catalog: { ...catalog, faults, workloads: new Map([[given.workload, workload]]) },
  }
}

/** @throws EnvironmentError if one of the faults works only on virtual time */
const refuseSupervisedFaults = (names: readonly string[], { faults }: Catalog): void => {
  for (const name of names)
    if (faults.get(name)?.needs.some((need) => supervisedAbilities.includes(need)))
      throw new EnvironmentError(
        `fault ${name} is not available for a program in real time; it needs --cluster lockstep`,
      )
}

/** @throws EnvironmentError on Windows, if one of the faults would freeze a node */
const refusePauses = (names: readonly string[], { faults }: Catalog, topology: Topology): void => {
  if (hasSignals) return
  for (const name of names) {
    const fault = faults.get(name)
    const needs = fault?.needsFor?.(fault.plan(topology, random(0), 0)) ?? fault?.needs
    if (needs?.includes('freezer'))
      throw new EnvironmentError(
        `fault ${name} is not available: Windows cannot pause a program; leave this fault out, or run schism in WSL`,
      )
  }
}

/** Validates node names, which are used as log file names, message addresses and fault targets. @throws UsageError */
const parseNodeNames = (text: string): readonly string[] => {
  const names = text.split(',')
  const wrong = (why: string) => new UsageError(`node names ${JSON.stringify(text)}: ${why}`)
  for (const [nth, name] of names.entries()) {
    if (!/^[a-z][\w.-]{0,39}$/i.test(name))
      throw wrong('expected a number of nodes, or names such as n1,n2,n3')
    if (isClient(name) || [...serviceNames, 'clients', 'messages'].includes(name))
      throw wrong(`${name} is reserved`)
    // Compare names case-insensitively, because macOS and Windows would give `a` and `A` the same files.
    if (names.findIndex((other) => other.toLowerCase() === name.toLowerCase()) < nth)
      throw wrong(`${name} occurs twice`)
  }
  return names
}

/** Picks an interpreter by file extension, for scripts that cannot be executed directly. */
const findInterpreter = (file: string): string | undefined => {
  const ending = extname(file)
  if (['.js', '.mjs', '.cjs'].includes(ending)) return process.execPath
  if (ending === '.py') return findPython()
  return { '.rb': 'ruby', '.sh': 'bash' }[ending]
}

/** Looks up a shebang's interpreter in the PATH, and returns it with its arguments. */
const findNamedInterpreter = (words: readonly string[]): readonly string[] | undefined => {
  const [named = '', ...flags] = words
  if (basename(named) === 'env') return findNamedInterpreter(flags.filter((flag) => flag !== '-S'))
  const command = named === '' ? undefined : findOnPath(basename(named))
  return command === undefined ? undefined : [command, ...flags]
}

const findCommand = (program: string): readonly string[] => {
  const wrong = (why: string) => new UsageError(`--program ${program}: ${why}`)
  const isWhole = findProgramFile(program) !== undefined
  const [unsplit] = isWhole ? [] : catchMessages(() => splitCommand(program))
  if (unsplit !== undefined) throw wrong(unsplit)
  const [first = '', ...rest] = isWhole ? [program] : splitCommand(program)
  const file = findProgramFile(first)
  if (file === undefined) {
    const command = findOnPath(first)
    if (command === undefined) throw wrong('no such file or command')
    return [command, ...rest]
  }
  const argv = [resolve(file), ...rest]
  const canStart = isExecutable(file)
  const interpreter = findInterpreter(file)
  if (interpreter !== undefined && (!canStart || !readFileSync(file, 'utf8').startsWith('#!')))
    return [interpreter, ...argv]
  // A shebang often has an interpreter path that exists only on the author's machine.
  const firstLine = readInterpreter(file)
  const named = canStart && isFile(firstLine[0] ?? '') ? undefined : findNamedInterpreter(firstLine)
  if (named !== undefined) return [...named, ...argv]
  if (canStart) return argv
  throw wrong(
    "not executable: compile it, use chmod +x, or give a command such as 'java -jar node.jar'",
  )
}
