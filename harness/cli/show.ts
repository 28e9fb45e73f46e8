/** `schism show`: prints the report of a stored run without checking it again. Tolerates damaged files. */

import { existsSync } from 'node:fs'
import { basename, join } from 'node:path'
import { toRowOutcome } from '../../results/archive/row.ts'
import { readStoredRun, verdictForReport } from '../../results/archive/stored.ts'
import { readStoredHistory } from '../../results/archive/stored-history.ts'
import { describeControl, type KnownBug } from '../../results/known-bug.ts'
import { type Conclusion, VIOLATION } from '../../results/outcome.ts'
import { consoleReport } from '../../results/report/console.ts'
import type { ViolationCount } from '../../results/sequential-test.ts'
import { files } from '../../results/store.ts'
import { readEvidence } from '../judge/report.ts'
import { findRunArgument } from '../search/replay/find-run.ts'
import { type Arguments, defineCommand, printJson } from './command.ts'
import { resolveStore, runArgument, storeOption } from './shared-options.ts'

const positional = { run: runArgument }

export const showCommand = defineCommand({
  positional,
  options: storeOption,
  examples: [
    ['show latest', 'the last run'],
    ['show 20261121T0457 --json', 'a run by the start of its ID, for programs'],
  ],
  run: show,
})

async function show(
  args: Arguments<typeof positional & typeof storeOption>,
): Promise<readonly Conclusion[]> {
  const found = findRunArgument(resolveStore(args), args.run)
  if ('knownBug' in found) {
    if (args.json) printJson(found)
    else console.log(describeKnownBug(found.name, found.knownBug))
    return [VIOLATION]
  }
  const { folder } = found
  const stored = readStoredRun(folder)
  const { run, verdict } = stored
  const { history, numbers, missing } = readStoredHistory(stored)
  const reportPath = join(folder, files.report)
  const report = existsSync(reportPath) ? reportPath : undefined
  if (args.json) {
    printJson({
      id: run?.id ?? basename(folder),
      folder,
      outcome: run === undefined ? 'damaged' : toRowOutcome(verdict),
      missing,
      run,
      verdict,
      numbers,
      report,
    })
  } else {
    const told = verdictForReport(stored, missing)
    const evidence = run && (await readEvidence(folder, run, told, history))
    const text = consoleReport({
      run,
      verdict: told,
      history,
      folder,
      reportPath: report,
      ...evidence,
    })
    console.log(args.quiet ? text.split('\n\n')[0] : text)
  }
  return [verdictForReport(stored, missing)]
}

const describeKnownBug = (name: string, bug: KnownBug): string => {
  const { system, title, source, fixedIn, affected, recorded } = bug
  const seen = (runs: ViolationCount | undefined): string =>
    runs === undefined ? '' : `: seen in ${runs.violations} of ${runs.runs} runs`
  return [
    `KNOWN BUG  ${system}: ${title}`,
    '',
    `source     ${source}; fixed in: ${fixedIn}`,
    `affected   ${affected}${seen(recorded?.affected)}`,
    `control    ${describeControl(bug)}${seen(recorded?.control)}`,
    `repeat     npx schism replay ${name}`,
  ].join('\n')
}
