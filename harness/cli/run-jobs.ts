/** Shared by `schism test` and `schism replay`: executes a batch of runs and prints the report of the worst one. */
import type { RunRecord } from '../../results/contracts/run.ts'
import { type Batch, executeBatch } from '../commands/batch.ts'
import { recordCase } from '../commands/ci/case-record.ts'
import { JUnitFile } from '../commands/ci/junit-file.ts'
import type { CommandContext } from '../commands/execution.ts'
import { optionRanges } from '../commands/ranges.ts'
import type { RunResult } from '../executor/executor.ts'
import type { CombinedConclusion } from '../judge/conclusions.ts'
import { type Arguments, printJson, printText, warn } from './command.ts'
import { budgetOption, junitOption, runsOption } from './shared-options.ts'

export const repetitionOptions = {
  runs: { ...runsOption, ...optionRanges.storedRuns, usually: '1' },
  budget: { ...budgetOption, usually: 'none' },
  ...junitOption,
}

/** Executes the runs, and prints the worst one and the share of violations. */
export const runAndReport = async (
  args: Arguments<typeof repetitionOptions>,
  batch: Batch,
  context: CommandContext,
): Promise<CombinedConclusion> => {
  const junit = args.junit === undefined ? undefined : new JUnitFile(args.junit)
  const { summary, results, worst, repeated, text, problems, json } = await executeBatch(batch, context)
  await junit?.write(results.map((result) => recordRun(result, batch.run, summary, results.length === 1)))
  for (const line of problems) warn(line)
  const verdicts = results.map(({ verdict }) => verdict)
  if (args.json) printJson({ folder: worst?.folder, results: verdicts, excuses: summary.excuses, repeated, ...json })
  else if (text !== undefined) printText(text)
  return summary
}

/** Records one run as a JUnit case. With `--expect`, all runs pass if any of them shows the expected violation. */
const recordRun = (result: RunResult, first: RunRecord, summary: CombinedConclusion, isAlone: boolean) => {
  const run = result.run ?? first
  const faults = run.faults.join(',') || 'none'
  const one = {
    name: `${run.system} ${run.workload} ${faults} seed ${run.seed}`,
    place: 'test',
    run,
    faults,
  }
  const own = isAlone ? summary : { ...summary, excuses: result.verdict.excuses ?? [] }
  // The check of a finding can be unknown although its run is valid.
  const doubt = isAlone && result.verdict.outcome === 'valid' ? summary.reasons[0] : undefined
  const record = recordCase(one, result, undefined, summary.outcome === 'valid' || doubt ? own : undefined)
  return doubt ? { ...record, says: doubt.message, detail: doubt.message } : record
}
