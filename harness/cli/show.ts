/**
 * `schism show`: lists stored runs, prints the report of one without checking it again, or compares two. Tolerates
 * damaged files.
 */

import { existsSync } from 'node:fs'
import { basename, join, relative } from 'node:path'
import { diffRuns } from '../../results/archive/difference.ts'
import { RunIndex } from '../../results/archive/index.ts'
import { toRowOutcome } from '../../results/archive/row.ts'
import { readStoredRun, verdictForReport } from '../../results/archive/stored.ts'
import { loadComparisonSide, readStoredHistory } from '../../results/archive/stored-history.ts'
import { describeControl, type KnownBug } from '../../results/contracts/known-bug.ts'
import { type Conclusion, VALID, VIOLATION } from '../../results/contracts/outcome.ts'
import { formatRunDifference } from '../../results/report/difference-text.ts'
import { consoleReport } from '../../results/report/render/console.ts'
import { formatScreen, screenReport } from '../../results/report/render/screen.ts'
import { formatRunList } from '../../results/report/runs-text.ts'
import { pluralize } from '../../results/report/text.ts'
import type { ViolationCount } from '../../results/sequential-test.ts'
import { files } from '../../results/store.ts'
import { findCurrentVerdict, markIfKilled, wasKilled } from '../commands/serve/rows.ts'
import { readEvidence } from '../judge/report.ts'
import { findRunArgument, findRunFolder } from '../search/replay/find-run.ts'
import { type Arguments, defineCommand, printJson, printText } from './command.ts'
import { resolveStore, runArgument, storeOption } from './shared-options.ts'

const { isRequired: _, ...anyRun } = runArgument
const positional = { run: anyRun, other: { ...anyRun, summary: 'a second run, to compare with' } }

type ShowArguments = Arguments<typeof positional & typeof storeOption>

/** A terminal gets only the newest runs; a pipe gets all, for `grep`. */
const MAX_LISTED = 50

export const showCommand = defineCommand({
  positional,
  options: storeOption,
  examples: [
    ['show', 'all runs, newest first'],
    ['show latest', 'the last run'],
    ['show 20261121T0457 --json', 'a run by the start of its ID, for programs'],
    ['show 20261121T0457 latest', 'the differences in plan, verdict, latencies and faults'],
  ],
  async run(args) {
    if (args.run === undefined) listRuns(args)
    else if (args.other !== undefined) compareRuns(args, [args.run, args.other])
    else return showRun(args, args.run)
    return [VALID]
  },
})

/** Line width: that of the terminal, otherwise 160 columns for logs. */
const findWidth = (): number => Math.max(100, process.stdout.columns ?? 160)

const listRuns = (args: ShowArguments): void => {
  const store = resolveStore(args)
  const runs = new RunIndex(store).rows().map((row) => markIfKilled(join(store, row.id), row))
  const shown = process.stdout.isTTY ? runs.slice(0, MAX_LISTED) : runs
  if (args.json) printJson({ store, runs })
  else if (args.quiet) for (const { id } of shown) console.log(id)
  else {
    if (shown.length > 0) console.log(formatRunList(shown, findWidth()).join('\n'))
    const more = shown.length < runs.length ? '; "schism serve" lists and filters them all' : ''
    console.log(`${pluralize(runs.length, 'run')} in ${relative(process.cwd(), store) || '.'}${more}`)
  }
}

const compareRuns = (args: ShowArguments, names: readonly [string, string]): void => {
  const [one, other] = names.map((name) => loadComparisonSide(findRunFolder(resolveStore(args), name)))
  const found = diffRuns(one!, other!)
  if (args.json) printJson(found)
  else console.log(formatRunDifference(found, findWidth()))
}

const showRun = async (args: ShowArguments, name: string): Promise<readonly Conclusion[]> => {
  const found = findRunArgument(resolveStore(args), name)
  if ('knownBug' in found) {
    if (args.json) printJson(found)
    else console.log(describeKnownBug(found.name, found.knownBug))
    return [VIOLATION]
  }
  const { folder } = found
  const stored = readStoredRun(folder)
  const { run, verdict } = stored
  const { history, numbers, missing } = readStoredHistory(stored)
  const isKilled = run !== undefined && wasKilled(folder)
  const reportPath = join(folder, files.report)
  const report = existsSync(reportPath) ? reportPath : undefined
  if (args.json) {
    printJson({
      id: run?.id ?? basename(folder),
      folder,
      outcome: run === undefined ? 'damaged' : isKilled ? 'interrupted' : toRowOutcome(verdict),
      missing,
      run,
      verdict,
      numbers,
      report,
    })
  } else {
    const told = findCurrentVerdict(stored, missing)
    const evidence = run && (await readEvidence(folder, run, told, history))
    const input = { run, verdict: told, history, folder, reportPath: report, ...evidence }
    const screen = args.verbose ? undefined : screenReport(input)
    const text = screen ? formatScreen(screen) : consoleReport(input)
    printText(args.quiet ? text.split('\n\n')[0]! : text)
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
