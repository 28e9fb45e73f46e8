/** `schism diff`: compares the plans, verdicts and measurements of two runs. */

import { diffRuns } from '../../results/archive/difference.ts'
import { loadComparisonSide } from '../../results/archive/stored-history.ts'
import { type Conclusion, VALID } from '../../results/outcome.ts'
import { formatRunDifference } from '../../results/report/difference-text.ts'
import { findRunFolder } from '../search/replay/find-run.ts'
import { type Arguments, defineCommand, printJson } from './command.ts'
import { resolveStore, runArgument, storeOption } from './shared-options.ts'

const positional = { run: runArgument, other: runArgument }

export const diffCommand = defineCommand({
  positional,
  options: storeOption,
  examples: [
    ['diff 20261121T0457 latest', 'plan, verdict, anomalies, latencies, faults'],
    ['diff 20261121T0457 latest --json', 'for programs'],
  ],
  run: diff,
})

async function diff(
  args: Arguments<typeof positional & typeof storeOption>,
): Promise<readonly Conclusion[]> {
  const store = resolveStore(args)
  const [one, other] = [args.run, args.other].map((text) =>
    loadComparisonSide(findRunFolder(store, text)),
  )
  const found = diffRuns(one!, other!)
  if (args.json) printJson(found)
  else console.log(formatRunDifference(found, Math.max(100, process.stdout.columns ?? 160)))
  return [VALID]
}
