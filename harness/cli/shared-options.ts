/** Options that several commands have. Each is declared once, so that it means the same everywhere. */
import { resolve } from 'node:path'
import { omitUndefined } from '../../results/defined.ts'
import type { ReadOptions } from '../../results/formats/format.ts'
import { DEFAULT_STORE } from '../../results/store.ts'
import { UsageError } from '../base/errors.ts'
import { optionRanges } from '../commands/ranges.ts'
import { type CheckLimits, DEFAULT_CHECK_LIMITS } from '../judge/limits.ts'
import type { CommandOption, CommandOptions, ParsedOptionValues } from './command.ts'

export const storeOption = {
  store: { type: 'text', summary: 'folder with all runs', default: DEFAULT_STORE, group: 'output' },
} as const satisfies CommandOptions

export const resolveStore = ({ store }: ParsedOptionValues<typeof storeOption>): string => resolve(store)

export const runArgument = {
  type: 'text',
  summary:
    'ID of a run or a part of it, latest, the folder of a run or a finding, a finding of the last hunt (F1), or a known bug',
  isRequired: true,
} as const satisfies CommandOption

export const budgetOption = {
  ...optionRanges.timeLimit,
  summary: 'time limit for the command, such as 10m; only minimizing comes on top',
  group: 'execution',
} as const satisfies CommandOption

export const runsOption = {
  ...optionRanges.runs,
  summary: 'number of runs',
  group: 'execution',
} as const satisfies CommandOption

export const seedsOption = {
  type: 'text',
  summary: 'one run for each seed of a range, such as 1..1000',
  group: 'execution',
} as const satisfies CommandOption

export const minimizeOptions = {
  shrink: {
    ...optionRanges.timeLimit,
    summary: 'time limit for minimizing a violation',
    usually: '60s; for programs and on virtual time 2m, in containers 5m',
    group: 'search',
  },
  'shrink-runs': {
    ...optionRanges.shrinkRuns,
    summary:
      'minimize for this many runs in place of --shrink, whatever the speed of the host (with --jobs 1); 0 keeps the run as it was found',
    group: 'search',
  },
  keep: {
    type: 'text',
    summary: 'also save the minimized run in this folder of findings, or as this .json file',
    group: 'search',
  },
} as const satisfies CommandOptions

export const junitOption = {
  junit: {
    type: 'text',
    summary: 'also write the results to this file as JUnit XML',
    group: 'output',
  },
} as const satisfies CommandOptions

export const checkOptions = {
  'check-timeout': {
    ...optionRanges.timeLimit,
    summary: 'time limit for checking one history; after it the verdict is unknown',
    usually: '60s',
    group: 'execution',
  },
  memory: {
    ...optionRanges.memory,
    summary: 'memory limit for checking one history; beyond it the verdict is unknown',
    default: DEFAULT_CHECK_LIMITS.memoryBytes,
    group: 'execution',
  },
} as const satisfies CommandOptions

export const parseCheckLimits = (args: ParsedOptionValues<typeof checkOptions>): CheckLimits => ({
  timeoutMs: args['check-timeout'] ?? DEFAULT_CHECK_LIMITS.timeoutMs,
  memoryBytes: args.memory,
})

export const queueOption = {
  queue: {
    type: 'text',
    summary:
      'Redis of a queue, redis://HOST:PORT, whose workers execute the runs (needs $SCHISM_QUEUE_SECRET); ' +
      'without an address: $SCHISM_QUEUE, or a new Redis and a worker here',
    mayBeBare: true,
    group: 'execution',
  },
} as const satisfies CommandOptions

/**
 * Returns the queue's address: undefined without `--queue`, and empty if neither `--queue` nor `SCHISM_QUEUE` gives
 * one.
 */
export const resolveQueueAddress = ({ queue }: ParsedOptionValues<typeof queueOption>): string | undefined =>
  queue === '' ? (process.env.SCHISM_QUEUE ?? '') : queue

export const jobsOption = {
  jobs: {
    ...optionRanges.jobs,
    summary: 'runs at the same time',
    usually: 'one per core; in real time 1',
    group: 'execution',
  },
} as const satisfies CommandOptions

/** Options of the system and the workload. */
export const plugInOptions = {
  option: {
    type: 'text',
    summary: 'name=value: option of the system or the workload (see "schism list")',
    alias: 'o',
    repeats: 'option',
    group: 'run',
  },
  'plug-in': {
    type: 'text',
    summary: 'file that exports your own faults, checkers, workloads or templates',
    repeats: 'option',
    group: 'run',
  },
} as const satisfies CommandOptions

/** Parses `name=value` pairs. @throws UsageError for anything else */
export const parsePairs = (pairs: readonly string[]): Readonly<Record<string, string>> =>
  Object.fromEntries(
    pairs.map((pair) => {
      const at = pair.indexOf('=')
      if (at < 1) throw new UsageError(`--option ${pair}: expected name=value`)
      return [pair.slice(0, at), pair.slice(at + 1)]
    }),
  )

/** Options for reading history files. */
export const readOptions = {
  independent: {
    type: 'flag',
    summary: 'every value is [key value], as in jepsen.independent; default: detected',
  },
  'sort-by-time': {
    type: 'flag',
    summary: 'sort events by time instead of by line, for merged logs of several clients',
  },
  'real-time': {
    type: 'flag',
    summary: '--no-real-time: only the order within each process is known, as without timestamps',
  },
} as const satisfies CommandOptions

export const parseReadOptions = (args: ParsedOptionValues<typeof readOptions>): ReadOptions => ({
  ...omitUndefined({
    independent: args.independent,
    realTime: args['real-time'],
  }),
  ...(args['sort-by-time'] && { sortByTime: true }),
})

export const planOption = {
  plan: {
    type: 'text',
    summary: 'file with the schedule: handwritten, or of a run (run.json, executed.json) or a finding',
    group: 'faults',
  },
} as const satisfies CommandOptions
