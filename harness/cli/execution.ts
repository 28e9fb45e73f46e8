/** The options that say where a command executes its runs, and how it shows their progress. */
import type { CommandContext } from '../commands/execution.ts'
import { Progress } from '../run/progress.ts'
import { type Arguments, warn } from './command.ts'
import { checkOptions, jobsOption, parseCheckLimits, queueOption, resolveQueueAddress } from './shared-options.ts'

export const executionOptions = { ...jobsOption, ...queueOption, ...checkOptions }

export const createProgress = ({ quiet, json }: Arguments): Progress => new Progress(quiet || json ? 'quiet' : 'loud')

/** Builds what a command needs to execute runs and show their progress. @param store the folder of all runs */
export const createContext = (
  args: Arguments<typeof executionOptions>,
  store: string,
  signal: AbortSignal,
  progress = createProgress(args),
): CommandContext & { readonly progress: Progress } => ({
  store,
  limits: parseCheckLimits(args),
  jobs: args.jobs,
  queueAddress: resolveQueueAddress(args),
  progress,
  isBrief: !args.verbose,
  printLine: (line, topic) => progress.printLine(line, args.verbose ? undefined : topic),
  warn: (line) => {
    progress.eraseStatus()
    warn(line)
  },
  signal,
})
