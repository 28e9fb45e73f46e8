/**
 * The store keeps each run in its own folder. `run.json` and `verdict.json` are written atomically (to a temporary
 * file, then renamed). Only `history.jsonl` can be incomplete: events are appended as they happen, so that a killed
 * controller leaves a history that can still be checked. Files are validated when they are read back.
 *
 * All I/O is synchronous on purpose. The folder and the verdict are written once per run, and the history is flushed
 * every few milliseconds, so asynchronous writes would only queue up.
 */

import {
  accessSync,
  closeSync,
  constants,
  existsSync,
  ftruncateSync,
  lstatSync,
  mkdirSync,
  openSync,
  readdirSync,
  rmSync,
  writeFileSync,
  writeSync,
} from 'node:fs'
import { basename, join, resolve } from 'node:path'
import type { HistoryEvent } from '../checkers/core/history/history.ts'
import { codeOf } from '../checkers/core/js-values.ts'
import { tryOr } from '../checkers/core/try-or.ts'
import type { RunRecord, VerdictRecord } from './contracts/run.ts'
import { linkFolder, replaceLink } from './platform.ts'
import { readTextFile } from './regular-file.ts'
import { replaceContent } from './write-file.ts'

/** The store cannot be used as asked. `message` is one line that names the file and, if any, the field. */
export class StoreError extends Error {
  override readonly name = 'StoreError'
}

/** The disk has failed or is full. Unlike a wrong path, this is not the user's mistake. */
export class DiskError extends StoreError {}

const DISK_FAILURES = ['ENOSPC', 'EDQUOT', 'EFBIG', 'EIO']

/** The store used unless another is named: `results/runs` in the current directory. */
export const DEFAULT_STORE = 'results/runs'

/** Folders in a store that are not runs. */
export const storeFolders = {
  pages: 'pages',
  hunts: 'hunts',
  ci: 'ci',
  bisect: 'bisect',
  checks: 'checks',
} as const

/** Marks a folder that has nothing but schism's output. */
const OUTPUT_MARK = '.schism-output'

/** The mark of the state and the pages of hunts in stores of version 1. */
export const HUNTS_MARK = '.schism-hunts'

/** What version 1 wrote into the output folder of `ci`, which may also have had files of the user. */
const CI_MARK = '.schism-ci'

/** The cache of `schism runs`. */
export const INDEX_FILE = '.index.json'

/** Findings are meant to be committed, also if the user saves them in the store. */
const GITIGNORE = '# Written by schism.\n/*\n!/findings/\n'

/** The names of a run's files. */
export const files = {
  run: 'run.json',
  history: 'history.jsonl',
  verdict: 'verdict.json',
  report: 'report.html',
  /** The first violation, to paste into a bug report. */
  markdown: 'report.md',
  logs: 'logs',
  /** The files of the nodes that a failed run has kept. */
  nodeFiles: 'files',
  /** A text version of the report. It is written for runs whose history may be removed later. */
  summary: 'summary.txt',
} as const

/** The file that records the executed fault schedule. */
export const EXECUTED_FILE = 'executed.json'

/** The system calls of a traced run on virtual time, one per line. */
export const TRACE_FILE = 'trace.txt'

/** The plan file of a finding. A folder counts as a finding if it contains this file. */
export const FINDING_PLAN_FILE = 'plan.json'

/** Whether a path is one of the files that schism writes into a run's folder. */
export const isFileOfRun = (path: string): boolean =>
  [...Object.values(files), EXECUTED_FILE].some((name) => name === basename(path))

/** A run in a store. */
export interface StoredRun {
  readonly id: string
  readonly folder: string
}

/** The folder of a run, whether it exists or not. @throws StoreError for an id that could escape the store */
export const runFolder = (store: string, id: string): string => {
  if (!/^[A-Za-z0-9][A-Za-z0-9._-]{0,127}$/.test(id) || id === LATEST)
    throw new StoreError(
      `run id ${JSON.stringify(id.slice(0, 130))}: expected up to 128 letters, digits, dots, dashes and underscores`,
    )
  return resolve(store, id)
}

/** Makes the store if it is missing. @throws StoreError if runs cannot be written there */
export const openStore = (store: string): void =>
  withFileError(store, 'cannot be used as a store', () => {
    claimFolder(store)
    accessSync(store, constants.W_OK)
  })

/**
 * Makes the folder of a new run with its `logs/`, points `latest` at it and returns its path.
 * @throws StoreError when it exists already or cannot be made
 */
export const createRunFolder = (store: string, id: string): string => {
  const folder = runFolder(store, id)
  openStore(store)
  withFileError(folder, 'cannot be made', () => mkdirSync(folder))
  withFileError(folder, 'cannot be written to', () => {
    if (!isSchismOutput(store)) claimFolder(folder)
    mkdirSync(join(folder, files.logs))
  })
  updateLatestLink(store, id)
  return folder
}

/** The runs of a store, newest first (ids begin with their time). Empty for a store that does not exist. */
export const listRuns = (store: string): readonly StoredRun[] => {
  if (!existsSync(store)) return []
  return withFileError(store, 'is not a store', () => readdirSync(store, { withFileTypes: true }))
    .filter((entry) => entry.isDirectory() && entry.name !== LATEST && existsSync(join(store, entry.name, files.run)))
    .map((entry) => ({ id: entry.name, folder: resolve(store, entry.name) }))
    .sort((a, b) => (a.id < b.id ? 1 : -1))
}

/** Whether a folder has schism's mark. Images of tested systems are built without such folders. */
export const isSchismOutput = (path: string): boolean =>
  [OUTPUT_MARK, HUNTS_MARK].some((mark) => existsSync(join(path, mark)))

/**
 * Makes a folder for output, marks it, and hides it from git. A folder that has files of the user gets neither, because
 * these would then be missing from images and commits.
 */
export const claimFolder = (folder: string): void => {
  mkdirSync(folder, { recursive: true })
  if (existsSync(join(folder, OUTPUT_MARK)) || resolve(folder) === process.cwd() || !hasOnlyOutput(folder)) return
  writeFileSync(join(folder, OUTPUT_MARK), '')
  writeFileSync(join(folder, '.gitignore'), GITIGNORE)
}

/** Whether a folder is empty, or has only what schism wrote, also before it marked all its output. */
const hasOnlyOutput = (folder: string): boolean => {
  if (isSchismOutput(folder) || isRunFolder(folder)) return true
  const wasOfCi = existsSync(join(folder, CI_MARK))
  const own = [INDEX_FILE, ...(wasOfCi ? [CI_MARK, 'ci.json', 'junit.xml', 'summary.md', 'new-findings'] : [])]
  return readdirSync(folder, { withFileTypes: true }).every((entry) => {
    const path = join(folder, entry.name)
    if (own.includes(entry.name) || (entry.name === LATEST && entry.isSymbolicLink())) return true
    return entry.isDirectory() && isProven(() => hasOnlyOutput(path))
  })
}

/** A run's record names its own folder. */
const isRunFolder = (folder: string): boolean =>
  isProven(() => {
    const { id, command } = JSON.parse(readTextFile(join(folder, files.run))) as Partial<RunRecord>
    return id === basename(folder) && command!.includes('schism ')
  })

/** What cannot be read may be the user's. */
const isProven = (test: () => boolean): boolean => tryOr(false, test)

export const writeRun = (folder: string, run: RunRecord): void => writeJson(folder, files.run, run)

export const writeVerdict = (folder: string, verdict: VerdictRecord): void => writeJson(folder, files.verdict, verdict)

/** Writes a file atomically. */
export const writeAtomically = (folder: string, name: string, text: string): void => {
  const path = join(folder, name)
  withFileError(path, 'cannot be written', () => replaceContent(path, [text]))
}

/**
 * Appends events to a run's `history.jsonl`. A partly written line is rolled back, so the file has only complete lines
 * after a failed write. The unwritten lines stay buffered until a flush succeeds.
 */
export class HistoryLog {
  readonly #path: string
  readonly #file: number
  /** Lines that are not in the file yet. */
  #lines = ''
  /** Bytes of whole lines in the file. */
  #written = 0
  #open = true

  /** @throws StoreError when the file exists or cannot be made */
  constructor(path: string) {
    this.#path = path
    this.#file = withFileError(path, 'cannot be made', () => openSync(path, 'ax'))
  }

  append(event: HistoryEvent): void {
    const { index, time, type, process, f, key, value = null, node, servedBy, error } = event
    const fields = { index, time, type, process, f, key, value, node, servedBy, error }
    this.#lines += `${JSON.stringify(fields)}\n`
    if (this.#lines.length > FLUSH_CHARACTERS) this.flush()
  }

  /** Hands all appended lines to the operating system. @throws StoreError if the write fails */
  flush(): void {
    const bytes = Buffer.from(this.#lines)
    let done = 0
    try {
      // A nearly full disk can cause short writes.
      while (done < bytes.length) done += writeSync(this.#file, bytes, done)
      this.#lines = ''
      this.#written += done
    } catch (error) {
      const whole = done === 0 ? 0 : bytes.lastIndexOf(NEWLINE, done - 1) + 1
      this.#lines = bytes.toString('utf8', whole)
      this.#written += whole
      removeTornLine(this.#file, this.#written)
      throw failure(this.#path, 'cannot be written', error)
    }
  }

  /** Flushes and closes the file, which is closed even if the flush throws. Idempotent. */
  close(): void {
    if (!this.#open) return
    this.#open = false
    try {
      this.flush()
    } finally {
      closeSync(this.#file)
    }
  }
}

export const LATEST = 'latest'
const NEWLINE = 10
/** The history log flushes by itself at this size, so that its buffer stays bounded if the caller never flushes. */
const FLUSH_CHARACTERS = 8 * 1024 * 1024

const writeJson = (folder: string, name: string, value: unknown): void =>
  writeAtomically(folder, name, `${JSON.stringify(value, null, 2)}\n`)

/**
 * Removes the torn line that a failed write left. The file is in append mode, so the next write starts at the new end.
 */
const removeTornLine = (file: number, length: number): void => {
  try {
    ftruncateSync(file, length)
  } catch {
    // A device that cannot be truncated keeps the torn line; readers accept one at the end.
  }
}

/**
 * Points `latest` at a run, best effort: a file system without links must not fail the run, and a user's file of that
 * name is kept.
 */
export const updateLatestLink = (store: string, id: string): void => {
  const temporary = join(store, `.${LATEST}.${process.pid}.tmp`)
  try {
    const present = lstatSync(join(store, LATEST), { throwIfNoEntry: false })
    if (present?.isSymbolicLink() === false) return
    linkFolder(id, temporary)
    replaceLink(temporary, join(store, LATEST))
  } catch {
    rmSync(temporary, { force: true })
  }
}

/** Runs a file operation. @throws StoreError that names the file, what failed and why */
export const withFileError = <T>(path: string, what: string, action: () => T): T => {
  try {
    return action()
  } catch (error) {
    throw failure(path, what, error)
  }
}

const failure = (path: string, what: string, error: unknown): StoreError => {
  const reason = error instanceof Error ? error.message.split('\n')[0]! : String(error)
  const hints: Readonly<Record<string, string>> = {
    ENOSPC: 'the disk is full',
    EDQUOT: 'the disk quota is used up',
    EEXIST: 'it exists already',
    ENOENT: 'no such file or folder',
    EACCES: 'permission denied',
    EPERM: 'permission denied',
    EROFS: 'the file system is read-only',
    ENOTDIR: 'part of the path is not a folder',
    EFBIG: 'it has reached the largest size allowed',
  }
  const code = codeOf(error)
  const Failure = DISK_FAILURES.includes(code) ? DiskError : StoreError
  return new Failure(`${path} ${what}: ${hints[code] ?? reason}`, { cause: error })
}

/** The path of a node's log in a folder of logs. No name can lead out of that folder. */
export const locateLog = (folder: string, node: string): string => join(folder, `${encodeURIComponent(node)}.log`)
