/**
 * Turns a program that speaks Maelstrom's protocol into a system:
 * `schism test --program ./my-node --workload broadcast`.
 */

import { readFileSync } from 'node:fs'
import { basename, extname, resolve } from 'node:path'
import type { z } from 'zod'
import { splitCommand } from '../../results/command-line.ts'
import { MAX_NODES, type RunParameters } from '../../results/contracts/run-parameters.ts'
import type { programSystem } from '../../results/contracts/user-system.ts'
import { isClient } from '../../results/report/message-lines.ts'
import type { Target } from '../backends/backend.ts'
import { backends } from '../backends/index.ts'
import { readInterpreter } from '../backends/shared/maelstrom/interpreter.ts'
import { programOptions } from '../backends/shared/maelstrom/options.ts'
import { serviceNames } from '../backends/shared/maelstrom/services.ts'
import { type Catalog, requirePlugIn } from '../base/catalog.ts'
import { collectErrorMessages, UsageError } from '../base/errors.ts'
import { readDeclaredOptions } from '../base/options.ts'
import { findOnPath, findProgramFile, findPython, isExecutable, isFile } from '../base/platform.ts'
import type { System } from '../plugin/system.ts'
import { containerlessSystemFields } from './containerless.ts'

const DEFAULT_NODES = 5

/** How long a program may take to recover after the last fault. This is three times as long as Maelstrom waits. */
const RECOVERY_MS = 30_000

/**
 * Builds a system from a Maelstrom program. Its catalog has only this workload and the applicable faults.
 * @throws UsageError
 */
export const createProgramSystem = (given: z.infer<typeof programSystem>, catalog: Catalog) => {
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
  const defaults = ({ nodes = usualNodes }: Partial<RunParameters>) => ({
    timeLimitS: 6,
    rate: 50,
    concurrency: 2 * nodes,
    operationTimeoutMs: 5000,
  })
  const program: NonNullable<Target['program']> = ({ seed, members, options }) => {
    const names = members.map(({ name }) => name)
    const setUp = workload.setUp?.(names, readDeclaredOptions(workload, options)) ?? []
    return { argv, seed, setUp, answerFields: workload.answerFields }
  }
  // Virtual time can inject every fault that real time can.
  const abilities = backends['virtual-time'].listAbilities({ program })
  const faults = new Map([...catalog.faults].filter(([, { needs }]) => needs.every((one) => abilities.includes(one))))
  const file = basename(argv.findLast(isFile) ?? argv[0]!)
  return {
    name: given.name ?? file.replaceAll(/[^\w.-]/g, '-'),
    system,
    program,
    defaults,
    // Named nodes are declared, so a hunt keeps their number.
    parameters: () => (names === undefined ? {} : { nodes: names.length }),
    catalog: { ...catalog, faults, workloads: new Map([[given.workload, workload]]) },
  }
}

/** Validates node names, which are used as log file names, message addresses and fault targets. @throws UsageError */
const parseNodeNames = (text: string): readonly string[] => {
  const names = text.split(',')
  const wrong = (why: string) => new UsageError(`node names ${JSON.stringify(text)}: ${why}`)
  for (const [nth, name] of names.entries()) {
    if (!/^[a-z][\w.-]{0,39}$/i.test(name)) throw wrong('expected a number of nodes, or names such as n1,n2,n3')
    if (isClient(name) || [...serviceNames, 'clients', 'messages'].includes(name)) throw wrong(`${name} is reserved`)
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
  const [unsplit] = isWhole ? [] : collectErrorMessages(() => splitCommand(program))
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
  throw wrong("not executable: compile it, use chmod +x, or give a command such as 'java -jar node.jar'")
}
