/**
 * Decides whether code that is named in a file may run. A run, a finding or a plan may come from anywhere, so its code
 * runs only if the user names it on the command line, or has run exactly that code from the same folder before.
 *
 * Earlier consent is stored in the user's home, as one empty file per digest. Nothing in a run's folder or in the store
 * counts as consent, because the sender of a folder controls its contents.
 */

import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, statSync, writeFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { join, resolve } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { getOwnValue } from '../../checkers/core/maps.ts'
import { quote } from '../../results/command-line.ts'
import { backendTraits, testsProgram } from '../../results/contracts/backends.ts'
import type { RunSpec, SystemSpec } from '../../results/contracts/run.ts'
import { isSshSystem } from '../../results/contracts/system-kinds.ts'
import { formatSystem } from '../../results/contracts/user-system.ts'
import type { Catalog } from '../base/catalog.ts'
import { collectErrorMessages, UsageError } from '../base/errors.ts'
import { looksLikeFile } from '../judge/user-file.ts'
import type { WorkloadName } from '../plugin/names.ts'

/** The fields of a specification that can name code. */
export type CodeSpec = Partial<SystemSpec & Pick<RunSpec, 'image' | 'workload' | 'schedule' | 'options' | 'backend'>>

/** Executable code that does not ship with schism. */
export interface ExternalCode {
  readonly kind: 'system' | 'image' | 'workload' | 'plugIns' | 'option' | 'backend'
  /** The command-line arguments that select this code. */
  readonly argv: readonly string[]
  /**
   * What else the consent covers: the calls that a workload sends verbatim, each as JSON, or the system that a backend
   * runs.
   */
  readonly statements?: readonly string[]
}

/** Whether `code` has the same arguments as `whole` and a subset of its statements, as a minimized finding does. */
export const isSubsetOfCode = (code: ExternalCode, whole: ExternalCode): boolean =>
  isDeepStrictEqual(code.argv, whole.argv) &&
  (code.statements ?? []).every((statement) => whole.statements?.includes(statement))

/**
 * The `commands` workload counts as code: it sends a plan's statements to the nodes verbatim, and a statement can start
 * a program.
 */
const COMMANDS: WorkloadName = 'commands'

export const listExternalCode = (spec: CodeSpec): readonly ExternalCode[] => {
  const { system = '', userSystem = system, workloadFile, workload, image, schedule, backend } = spec
  const code: ExternalCode[] = []
  // The arguments include the hosts, so consent to a system file is no consent to log in anywhere.
  if (isSshSystem(userSystem)) code.push({ kind: 'system', argv: ['--system', ...formatSystem(userSystem)] })
  else if (typeof userSystem !== 'string') code.push({ kind: 'system', argv: formatSystem(userSystem) })
  else if (looksLikeFile(userSystem)) code.push({ kind: 'system', argv: ['--system', userSystem] })
  if (image !== undefined) code.push({ kind: 'image', argv: ['--image', image] })
  // Consent to run images in containers is no consent to run them as processes of this machine.
  if (code.length > 0 && backend && backendTraits[backend].runsImages === 'on-host' && !testsProgram(spec))
    code.push({
      kind: 'backend',
      argv: ['--backend', backend],
      statements: code.flatMap(({ argv }) => argv),
    })
  if (workloadFile !== undefined) code.push({ kind: 'workload', argv: ['--workload', workloadFile] })
  for (const file of spec.plugIns ?? []) code.push({ kind: 'plugIns', argv: ['--plug-in', file] })
  if (workload === COMMANDS) {
    const statements = (schedule?.calls ?? []).map((call) => JSON.stringify([call.f, call.key, call.value]))
    code.push({ kind: 'workload', argv: ['--workload', COMMANDS], statements })
  }
  return code
}

const optionAsCode = ([name, value]: readonly [string, string]): ExternalCode => ({
  kind: 'option',
  argv: ['--option', `${name}=${value}`],
})

/**
 * The options that hold free text, which a user's plug-in may put into a command. They are known only once it is
 * loaded.
 * @param given the options that the user has set, which replace those of the specification
 */
export const listTextOptions = (
  { system = '', workload = '', options = {} }: CodeSpec,
  catalog: Catalog,
  given: RunSpec['options'] = {},
): readonly ExternalCode[] => {
  const declared = {
    ...catalog.systems.get(system)?.options,
    ...catalog.workloads.get(workload)?.options,
  }
  return Object.entries(options)
    .filter(([name, value]) => {
      const option = getOwnValue(declared, name)
      return option?.type === 'text' && value !== option.default && !Object.hasOwn(given, name)
    })
    .map(optionAsCode)
}

/**
 * Control characters, and marks that change the direction of text: a terminal would not show what such a command does.
 */
const INVISIBLE = /[\p{Cc}\p{Cf}]/u

export const formatCode = ({ argv }: ExternalCode): string =>
  argv.some((word) => INVISIBLE.test(word))
    ? `${argv[0]} (not shown, because it has invisible characters)`
    : argv.map(quote).join(' ')

/** Warns about extra container privileges, which a sender could otherwise hide in a long list of arguments. */
export const privilegeWarning = (all: readonly ExternalCode[]): string => {
  const argv = all.flatMap((code) => code.argv)
  const options = ['--allow-capability', '--allow-mount'].filter((option) =>
    argv.some((word) => word.startsWith(option)),
  )
  if (options.length === 0) return ''
  return `. Warning: it asks for ${options.join(' and ')}, with which you give its containers more rights, possibly control of this machine`
}

const memoryFolder = (): string =>
  resolve(process.env.XDG_STATE_HOME || join(homedir(), '.local/state'), 'schism/trusted')

/**
 * Returns the path of the file that records the user's consent to `what`. The hash includes the working directory and
 * its creation time, so a new folder at the same path does not inherit the consent.
 */
const consentFilePath = (what: unknown): string => {
  const text = JSON.stringify([process.cwd(), statSync('.').birthtimeMs, what])
  return join(memoryFolder(), createHash('sha256').update(text).digest('hex'))
}

const variablesOf = ({ system = '', userSystem = system, variables }: CodeSpec) => ({
  argv: formatSystem(userSystem),
  variables,
})

/** Remembers the code of runs that the user has asked for. Without a writable home, the user must name it again. */
export const markCodeTrusted = (specs: readonly CodeSpec[]): void => {
  const all = specs.flatMap((spec) => {
    const { userSystem, workloadFile, plugIns, options = {}, variables } = spec
    const hasOwnPlugIn = (userSystem ?? workloadFile ?? plugIns) !== undefined
    return [
      ...listExternalCode(spec),
      ...(hasOwnPlugIn ? Object.entries(options).map(optionAsCode) : []),
      ...(variables === undefined ? [] : [variablesOf(spec)]),
    ]
  })
  for (const marker of new Set(all.map(consentFilePath)))
    collectErrorMessages(() => {
      mkdirSync(memoryFolder(), { recursive: true, mode: 0o700 })
      writeFileSync(marker, '')
    })
}

/**
 * Whether the user has run with these variables before. They need consent, because they can select the image and
 * command of a compose service.
 */
export const hasTrustedVariables = (spec: CodeSpec): boolean => existsSync(consentFilePath(variablesOf(spec)))

/**
 * @param place the file or folder that names the code
 * @param named the code that the user has named, which overrides the file's choice
 * @param command the command to which the user can add arguments
 * @throws UsageError with the arguments to add, if the user has not chosen all of the code
 */
export const requireTrust = (
  place: string,
  all: readonly ExternalCode[],
  named: Readonly<Partial<Record<ExternalCode['kind'], unknown>>>,
  command?: string,
): void => {
  const isTrusted = (code: ExternalCode) => named[code.kind] !== undefined || existsSync(consentFilePath(code))
  if (all.every(isTrusted)) return
  const argv = all.map(formatCode).join(' ')
  const advice = command === undefined ? `add ${argv}` : `run: ${command} ${argv}`
  throw new UsageError(
    `${place}: names code that you have not run in this folder, so nothing was executed${privilegeWarning(all)}. ` +
      `If you trust it, ${advice}`,
  )
}
