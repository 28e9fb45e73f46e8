/** The argument of the commands that read a history: a file, standard input, or any run. */

import { existsSync, readFileSync, statSync } from 'node:fs'
import { basename } from 'node:path'
import { tryOr } from '../../checkers/core/try-or.ts'
import { findMovedPath } from '../../results/archive/job-folder.ts'
import { FINDING_PLAN_FILE, files, isFileOfRun, LATEST } from '../../results/store.ts'
import { decodeText } from '../../results/utf8.ts'
import { UsageError } from '../base/errors.ts'
import type { ParsedOptionValues } from './command.ts'
import { resolveStore, type storeOption } from './shared-options.ts'

export const historyArgument = {
  type: 'text',
  summary: 'history file, - for standard input, or a run: its ID, latest, or its folder',
} as const

/**
 * Resolves the argument to a file or a folder. A path that does not exist is returned unchanged, and fails when it is
 * read.
 */
export const findHistory = async (args: ParsedOptionValues<typeof storeOption>, given: string): Promise<string> => {
  const text = findMovedPath(given) ?? given
  const isPath = text === '-' || existsSync(text) || looksLikePath(text)
  if (isPath && !(isBesideHistory(basename(text)) && existsSync(text))) {
    if (isPlanOfFinding(text))
      throw new UsageError(`${text}: this finding has a plan and no history; "npx schism replay ${text}" records one`)
    return text
  }
  // Import this module on demand, because it loads the schemas of all stored files.
  const { findRunFolder } = await import('../search/replay/find-run.ts')
  return findRunFolder(resolveStore(args), text)
}

/** Whether an argument is a file path. `STORE/latest` contains a slash, but names a run. */
const looksLikePath = (text: string): boolean => basename(text) !== LATEST && /[./\\]/.test(text)

/** Larger files are histories, and are not read twice. */
const MAX_PLAN_BYTES = 2 ** 20

/** If the file cannot be read, the reader of histories says what is wrong with it. */
const isPlanOfFinding = (path: string): boolean =>
  tryOr(false, () => {
    const stats = statSync(path)
    const isSmall = path.endsWith('.json') && stats.isFile() && stats.size <= MAX_PLAN_BYTES
    return isSmall && 'violates' in JSON.parse(decodeText(readFileSync(path)))
  })

const isBesideHistory = (name: string): boolean =>
  name === FINDING_PLAN_FILE || (isFileOfRun(name) && name !== files.history)
