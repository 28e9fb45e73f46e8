/**
 * Shell completion. yargs completes commands, options and choices; this file adds names that yargs does not know
 * (systems, workloads, faults, runs).
 */

import { resolve } from 'node:path'
import { DEFAULT_STORE, listRuns, StoreError } from '../../results/store.ts'
import { listPlugInNames } from '../base/catalog.ts'
import { COMPLETION_FLAG, type Command, listOptions } from './command.ts'
import { loadCommands } from './commands.ts'
import { createParser } from './parser.ts'

/** Completes the last word; the first word is the program. */
export const completeWords = async ([, ...words]: readonly string[]): Promise<
  readonly string[]
> => {
  const known = await loadCommands(words.find((word) => !word.startsWith('-')))
  const names = listMatchingNames(words, known)
  if (names !== undefined) return names
  const asked = [COMPLETION_FLAG, 'schism', ...words]
  const cli = createParser(asked, { known, signal: new AbortController().signal, done: () => {} })
    // Turn validation off, because an incomplete command line is usually invalid.
    .strict(false)
    .demandCommand(0)
    .fail(() => {})
  let completions = ''
  await cli.parse(asked, {}, (_error, _args, output) => {
    completions = output || completions
  })
  const current = words.at(-1) ?? ''
  // Drops aliases of one letter that yargs prints with two dashes.
  return completions.split('\n').filter((word) => word.startsWith(current) && !/^--\w$/.test(word))
}

/** Number of runs to offer, newest first. */
const MAX_RUNS = 100

type Kind = Parameters<typeof listPlugInNames>[0] | 'runs'

/** For each option or argument, the kinds of names that complete it. */
const kinds: Readonly<Record<string, readonly Kind[]>> = {
  system: ['systems'],
  workload: ['workloads'],
  faults: ['faults'],
  template: ['templates'],
  model: ['models', 'checkers'],
  run: ['runs'],
  other: ['runs'],
}

/** Lists the plug-in or run names that complete the last word. Returns undefined if yargs should complete it. */
const listMatchingNames = (
  words: readonly string[],
  known: readonly Command[],
): readonly string[] | undefined => {
  const [current = '', before = ''] = [...words].reverse()
  const [command] = known
  if (known.length !== 1 || command === undefined || current.startsWith('-')) return undefined
  const option = before.startsWith('-') ? findOptionName(before, command) : undefined
  const name = option ?? findPositionalName(words, command)
  const takes = kinds[name ?? '']
  if (takes === undefined) return undefined
  const all = takes.flatMap((kind) => (kind === 'runs' ? runs(words) : listPlugInNames(kind)))
  // In a list with commas, completes the last element.
  const begun = option === undefined ? '' : current.slice(0, current.lastIndexOf(',') + 1)
  return all.map((one) => begun + one).filter((one) => one.startsWith(current))
}

/** The full name of an option that takes a value. */
const findOptionName = (word: string, command: Command): string | undefined => {
  const given = word.replace(/^-+/, '')
  const found = Object.entries(listOptions(command)).find(
    ([name, { alias = [] }]) => name === given || [alias].flat().includes(given),
  )
  return found?.[1].type === 'flag' ? undefined : found?.[0]
}

/** The name of the last positional argument. */
const findPositionalName = (words: readonly string[], command: Command): string | undefined => {
  const places = words.filter((word, at) => {
    const before = words[at - 1] ?? ''
    return !word.startsWith('-') && !(before.startsWith('-') && findOptionName(before, command))
  })
  return Object.keys(command.positional ?? {})[places.length - 2]
}

const runs = (words: readonly string[]): readonly string[] => {
  const store = words[words.indexOf('--store') + 1]
  try {
    const all = listRuns(resolve(words.includes('--store') ? (store ?? '') : DEFAULT_STORE))
    return ['latest', ...all.slice(0, MAX_RUNS).map(({ id }) => id)]
  } catch (error) {
    if (!(error instanceof StoreError)) throw error
    return []
  }
}
