/** The argument of the commands that read a history: a file, standard input, or any run. */
import { existsSync } from 'node:fs'
import { basename } from 'node:path'
import { findingFiles } from '../../results/finding.ts'
import { files } from '../../results/store.ts'
import { findRunFolder, isFileOfRun } from '../replay/find-run.ts'
import type { Values } from './command.ts'
import { storeOf, type storeOption } from './shared-options.ts'

export const historyArgument = {
  type: 'text',
  summary: 'history file, - for standard input, or a run: its ID, latest, its folder, or a finding',
} as const

/** The path of a file or a folder. What looks like a path stays as it is, and reading it reports what is wrong. */
export const findHistory = (args: Values<typeof storeOption>, text: string): string => {
  const name = basename(text)
  const isBesideHistory =
    name === findingFiles.plan || (isFileOfRun(text) && name !== files.history)
  const isPath = text === '-' || existsSync(text) || /[./]/.test(text.replace(/\/F\d+$/, ''))
  return isPath && !(isBesideHistory && existsSync(text))
    ? text
    : findRunFolder(storeOf(args), text)
}
