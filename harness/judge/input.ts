/** Inputs of a check: a run's folder or a history file, and how to read it. */
import { existsSync, statSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { History } from '../../checkers/core/history/history.ts'
import type { Reason } from '../../results/contracts/outcome.ts'
import type { RunRecord, VerdictRecord } from '../../results/contracts/run.ts'
import { sessionFormats } from '../../results/formats/format.ts'
import {
  isHistoryFolder,
  type ReadOptions,
  readHistory,
  readHistoryFolder,
  readRunHistory,
  readStandardInput,
} from '../../results/formats/read.ts'
import { isMissingOrEmpty } from '../../results/regular-file.ts'
import { files } from '../../results/store.ts'
import { UsageError } from '../base/errors.ts'
import { describeUnreadable } from '../base/input-errors.ts'

/**
 * A run or history file to check, with the settings of the check. Without `choice`, a run is checked by its workload's
 * checkers.
 */
export interface JudgeInput extends ReadOptions {
  /** A run's folder, a history file, or `-` for standard input. */
  readonly path: string
  readonly choice?: CheckerChoice
  /** The files with plug-ins that the user has named for this check. */
  readonly ownFiles?: UserPlugInFiles
  /** Adds a linearization to the verdict, or the longest partial one. */
  readonly show?: 'witness'
  /** Errors of a run that has just ended. If absent, they are read from the run's stored verdict. */
  readonly reasons?: readonly Reason[]
  /** Given by the process that executes the run. */
  readonly trueValues?: TrueValues
  /** Whether to measure the run's `Activity` too. */
  readonly withActivity?: boolean
  /** If true, the check does not update the run's verdict and report files. */
  readonly isReadOnly?: boolean
  /** If true, only the verdict is saved, because a later call makes the report page. */
  readonly withoutPage?: boolean
  /** If true, the console shows only the headline, so a violation needs no further explanation for it. */
  readonly isHeadlineOnly?: boolean
  /** Whether the result includes the report page. */
  readonly withHtml?: boolean
  /** An existing verdict. If set, the checkers are skipped and only the report is made. */
  readonly verdict?: VerdictRecord
  /** Whether `verdict` comes from a check that was terminated. It then replaces no stored verdict. */
  readonly wasStopped?: boolean
}

/** What the history of a run masks. It exists only in the memory of the process that executes the run. */
export interface TrueValues {
  /** The key and the value of each masked event as JSON, by the event's index. */
  readonly events: ReadonlyMap<number, string>
  /** The mask of each secret. */
  readonly masks: ReadonlyMap<string, string>
}

export interface UserPlugInFiles {
  /** Files whose default export is a workload. */
  readonly workloadFiles?: readonly string[] | undefined
  readonly plugIns?: readonly string[] | undefined
}

/** The output of a check: only the verdict, also a report, or a report page only if the run is not valid. */
export type ReportMode = 'verdict' | 'report' | 'report-unless-valid'

/** The user's choice of model and settings. */
export interface CheckerChoice {
  /** A model, or a checker that needs none; absent: inferred from the operations. */
  readonly model?: string
  /** Consistency levels to check, or `all`; absent: linearizable. */
  readonly consistency?: readonly string[]
  readonly failedCas?: 'observe' | 'drop'
  /** Sources from which a transaction checker may infer the version order of a key. */
  readonly versionOrder?: readonly string[]
  /** Transaction anomalies that do not count as violations. */
  readonly tolerate?: readonly string[]
  /** Checker options by name. */
  readonly options?: Readonly<Record<string, string>>
  /** The initial state, in an object because null is a valid state. */
  readonly initial?: { readonly value: unknown }
  /** Initial states of single keys, by key name. */
  readonly initials?: Readonly<Record<string, unknown>>
  /** False if the history has no real time; then `all` means the levels that do not need it. */
  readonly hasRealTime?: false
}

/** The run that a path belongs to, with its folder; undefined for a history from another tool. */
export const findRun = async (
  path: string,
): Promise<{ readonly folder: string; readonly run: RunRecord } | undefined> => {
  if (path === STANDARD_INPUT) return undefined
  const folder = isFolder(path) ? path : dirname(path)
  const whole = isFolder(path) || basename(path) === files.history
  if (whole && existsSync(join(folder, files.run))) {
    const { readRun } = await import('../../results/read-run.ts')
    return { folder: resolve(folder), run: readRun(folder) }
  }
  if (isFolder(path) && !isHistoryFolder(path))
    throw new UsageError(`${path}: not a run's folder, because it has no ${files.run}`)
  return undefined
}

/** The verdict that a stored run already has; undefined for a run that has just ended, and for any other input. */
export const findStoredVerdict = async (input: JudgeInput): Promise<VerdictRecord | undefined> => {
  const isStored = input.reasons === undefined && input.choice === undefined
  const found = isStored ? await findRun(input.path) : undefined
  if (found === undefined) return undefined
  const { readStoredRun } = await import('../../results/archive/stored.ts')
  return readStoredRun(found.folder).verdict
}

/** Reads the history of an input. @throws UsageError, FormatError if it is not valid */
export const loadHistory = async (
  input: JudgeInput,
): Promise<{ readonly history: History; readonly notes: readonly string[] }> => {
  const reading = { ...input, ...input.choice }
  if ((await findRun(input.path)) === undefined) return readForeignHistory(input.path, reading)
  if (input.realTime === false) throw new UsageError(`${input.path}: --no-real-time: a run of schism has real time`)
  const file = isFolder(input.path) ? join(input.path, files.history) : input.path
  if (isMissingOrEmpty(file)) return { history: History.from([]), notes: ['the run ended before its first event'] }
  return readRunHistory(file, reading)
}

const readForeignHistory = (path: string, options: ReadOptions & Pick<CheckerChoice, 'initial' | 'initials'>) => {
  const read =
    path === STANDARD_INPUT
      ? readStandardInput(options)
      : (isFolder(path) ? readHistoryFolder : readHistory)(path, options)
  // These readers map the initial value to null, so `--initial` would make correct reads look wrong.
  if (sessionFormats.includes(read.format) && (options.initial ?? options.initials) !== undefined)
    throw new UsageError(`${path}: --initial: the format ${read.format} defines the initial state`)
  return read
}

/** The path that stands for standard input on the command line. */
const STANDARD_INPUT = '-'

const isFolder = (path: string): boolean => {
  try {
    return statSync(path).isDirectory()
  } catch (error) {
    throw new UsageError(describeUnreadable(path, error))
  }
}
