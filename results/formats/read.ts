/**
 * Reads a history in any supported format, which is detected from the file's beginning. Most formats are read in
 * chunks, so memory use depends on the history and not on the size of its text. Every error names the file and the
 * location.
 */

import { openSync, readdirSync, readSync } from 'node:fs'
import { join } from 'node:path'
import { codeOf } from '../../checkers/core/js-values.ts'
import { openRegularFile, withDescriptor } from '../regular-file.ts'
import { withFileError } from '../store.ts'
import { HistoryAssembler } from './assembler.ts'
import { cobra } from './cobra.ts'
import { dbcop, dbcopJson, dbcopText } from './dbcop.ts'
import { edn } from './edn.ts'
import { etcdReport } from './etcd-report.ts'
import type { FolderFormat } from './folder-format.ts'
import { excerpt, type FormatName, formatNames, type HistoryFormat, type ReadOptions } from './format.ts'
import { FormatError } from './format-error.ts'
import { fillWithWholeLines } from './growing.ts'
import { jepsenLog, porcupineEtcd } from './jepsen-log.ts'
import { json } from './json.ts'
import { jsonl } from './jsonl.ts'
import { polysi } from './polysi.ts'
import { porcupineKv } from './porcupine-kv.ts'
import { ByteSource, type FillBuffer } from './source.ts'

export type { FormatName, ReadOptions } from './format.ts'
export { FormatError } from './format-error.ts'

/** All file formats, in detection order. A file is read with the first format that recognises it. */
const formats: readonly HistoryFormat[] = [
  dbcop,
  dbcopJson,
  dbcopText,
  polysi,
  jsonl,
  json,
  porcupineEtcd,
  porcupineKv,
  edn,
  jepsenLog,
]
const folderFormats: readonly FolderFormat[] = [cobra, etcdReport]
/** The name of dbcop's history file. dbcop writes each history to a separate folder. */
const DBCOP_FILE = 'history.bincode'

/** Reads a history. @throws FormatError; file system errors are passed through */
export const readHistory = (path: string, options: ReadOptions = {}) => readAndClose(openSync(path, 'r'), path, options)

/** Whether a folder contains the history of another tool. */
export const isHistoryFolder = (folder: string): boolean => {
  const names = readdirSync(folder)
  return names.includes(DBCOP_FILE) || folderFormats.some((format) => format.recognises(names))
}

/** Reads the history in a folder of another tool. @throws FormatError, StoreError */
export const readHistoryFolder = (folder: string, options: ReadOptions = {}) => {
  const names = readdirSync(folder)
  const format = folderFormats.find((one) =>
    options.format === undefined ? one.recognises(names) : one.name === options.format,
  )
  if (format === undefined) return readRunHistory(join(folder, DBCOP_FILE), options)
  const assembler = new HistoryAssembler(folder, {}, false)
  format.read(folder, assembler)
  const { history, notes } = assembler.end()
  history.hasRealTime &&= options.realTime !== false
  if (history.length > 0) return { history, notes, format: format.name }
  throw new FormatError(`${folder}: found no operation: expected ${format.summary}`)
}

/** Reads the history in a run's folder, where it must be a regular file. @throws FormatError, StoreError */
export const readRunHistory = (path: string, options: ReadOptions = {}) => {
  const file = withFileError(path, 'cannot be read', () => openRegularFile(path))
  return readAndClose(file, path, options)
}

const readAndClose = (file: number, path: string, options: ReadOptions) =>
  withDescriptor(file, () => {
    const fill: FillBuffer = (buffer, from, maxBytes) => readSync(file, buffer, from, maxBytes, null)
    return readFrom(options.isGrowing ? fillWithWholeLines(file) : fill, path, options)
  })

/** Reads a history from standard input, which can be consumed only once. @throws FormatError */
export const readStandardInput = (options: ReadOptions = {}) =>
  readFrom(fillFromStandardInput, 'standard input', options)

/** Reading an empty pipe fails with EAGAIN if another process has made it non-blocking, so wait and retry. */
const fillFromStandardInput: FillBuffer = (buffer, from, maxBytes) => {
  for (;;)
    try {
      return readSync(STANDARD_INPUT, buffer, from, maxBytes, null)
    } catch (error) {
      if (codeOf(error) !== 'EAGAIN') throw error
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, PAUSE_MS)
    }
}

const STANDARD_INPUT = 0
const PAUSE_MS = 10

/** Reads a history from bytes. Errors use `name` as the file name. @throws FormatError */
export const readHistoryFrom = (bytes: Uint8Array | string, name: string, options: ReadOptions = {}) => {
  const all = Buffer.from(bytes as string)
  let done = 0
  const fill: FillBuffer = (buffer, from, maxBytes) => {
    const length = all.copy(buffer, from, done, Math.min(all.length, done + maxBytes))
    done += length
    return length
  }
  return readFrom(fill, name, options)
}

/** Maximum number of bytes that format detection examines. */
const DETECTION_BYTES = 1 << 20

const readFrom = (fill: FillBuffer, name: string, options: ReadOptions) => {
  const source = new ByteSource(name, fill)
  const head = source.text(source.at, Math.min(source.end, DETECTION_BYTES))
  const isEmpty = head.trim() === ''
  if (isEmpty && !options.isGrowing)
    throw new FormatError(`${name}: the file is empty: expected a history, one event a line`)
  // A growing file may still be empty. Read it as EDN, which accepts every option.
  const format = isEmpty ? edn : formatOf(source, head, options.format)
  if (options.isGrowing && format === json)
    throw new FormatError(`${name}: found one JSON array: expected one event a line in a growing history`)
  if (options.independent !== undefined && !format.jepsen)
    throw new FormatError(`${name}: only Jepsen's formats have independent keys: found ${format.name}`)
  const assembler = new HistoryAssembler(name, options, format.jepsen)
  format.read(source, assembler)
  // Notes do not affect the verdict. For example, a note says that a truncated last line was dropped.
  const { history, notes } = assembler.end()
  if (history.length > 0) return { history, notes, format: format.name }
  throw new FormatError(`${name}: no event in ${source.line} lines: expected a history in the format ${format.name}`)
}

const formatOf = (source: ByteSource, head: string, wanted: FormatName | undefined): HistoryFormat => {
  const { name } = source
  const ofFolders = folderFormats.find((format) =>
    wanted === undefined ? format.recognisesFile(head) : format.name === wanted,
  )
  if (ofFolders !== undefined)
    throw new FormatError(`${name}: found one file: expected the folder with ${ofFolders.summary}`)
  const found = formats.find((format) => (wanted === undefined ? format.recognises(head) : format.name === wanted))
  if (found !== dbcop) source.requireText()
  if (found !== undefined) return found
  const first = head.split('\n').find((line) => line.trim() !== '') ?? ''
  const expected = formats
    .toSorted((a, b) => formatNames.indexOf(a.name) - formatNames.indexOf(b.name))
    .map((format) => `${format.name} (${format.summary})`)
    .join('; ')
  if (/\.[cm]?[jt]s$/.test(name))
    throw new FormatError(`${name}: found code, expected a history; "npx schism test ${name}" runs a test file`)
  if (/^\s*\[?\{'/.test(first))
    throw new FormatError(
      `${name}:1: found ${excerpt(first)}, expected JSON with double quotes; in Python, write json.dumps(event)`,
    )
  throw new FormatError(`${name}:1: unknown format: found ${excerpt(first)}: expected ${expected}`)
}
