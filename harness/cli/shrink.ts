/** `schism shrink`: minimizes the violation of any run, and stores the smallest run as a finding. */
import { minimizedRunToJson } from '../commands/minimized.ts'
import { describeShrinkResult, executeShrink } from '../commands/shrink.ts'
import { defineCommand, printJson, printText } from './command.ts'
import { createContext } from './execution.ts'
import { openRecordedRun, recordedRunArgument, recordedRunOptions } from './recorded.ts'
import { budgetOption, minimizeOptions, resolveStore } from './shared-options.ts'

export const shrinkCommand = defineCommand({
  positional: recordedRunArgument,
  parameters: { backend: 'where the run took place', image: 'as recorded' },
  options: {
    ...minimizeOptions,
    budget: { ...budgetOption, usually: 'as for a hunt; it limits the search for the violation' },
    ...recordedRunOptions,
  },
  common: ['budget', 'keep', 'backend', 'jobs', 'json'],
  examples: [
    ['shrink latest --keep findings', 'the last run, saved as a regression test'],
    ['shrink latest --backend virtual-time', 'a violation in containers becomes a small finding that replays exactly'],
  ],
  interrupted: 'interrupted: keeping the smallest run so far',
  async run(args, signal) {
    const recorded = await openRecordedRun('shrink', args, { backend: args.parameters.backend })
    const request = {
      budgetMs: args.budget,
      shrinkMs: args.shrink,
      shrinkRuns: args['shrink-runs'],
      keep: args.keep,
    }
    const shrunk = await executeShrink(recorded, request, createContext(args, resolveStore(args), signal))
    const { conclusion, runs, minimized } = shrunk
    if (args.json) printJson({ ...conclusion, runs, ...(minimized && minimizedRunToJson(minimized)) })
    else printText(describeShrinkResult(shrunk, !args.verbose))
    return [conclusion]
  },
})
