/** The argument of the commands that read a history: a file, standard input, or any run. */
import { existsSync } from 'node:fs'
import { basename } from 'node:path'
import { FINDING_PLAN_FILE, files, isFileOfRun, LATEST } from '../../results/store.ts'
import type { ParsedOptionValues } from './command.ts'
import { resolveStore, type storeOption } from './shared-options.ts'

export const historyArgument = {
  type: 'text',
  summary: 'history file, - for standard input, or a run: its ID, latest, its folder, or a finding',
} as const

/**
 * Resolves the argument to a file or a folder. A path that does not exist is returned unchanged, and fails when it is
 * read.
 */
export const findHistory = async (args: ParsedOptionValues<typeof storeOption>, text: string): Promise<string> => {
  const isPath = text === '-' || existsSync(text) || looksLikePath(text)
  if (isPath && !(isBesideHistory(basename(text)) && existsSync(text))) return text
  // Import this module on demand, because it loads the schemas of all stored files.
  const { findRunFolder } = await import('../search/replay/find-run.ts')
  return findRunFolder(resolveStore(args), text)
}

/** Whether an argument is a file path. `STORE/latest` contains a slash, but names a run. */
const looksLikePath = (text: string): boolean => basename(text) !== LATEST && /[./\\]/.test(text)

const isBesideHistory = (name: string): boolean =>
  name === FINDING_PLAN_FILE || (isFileOfRun(name) && name !== files.history)
