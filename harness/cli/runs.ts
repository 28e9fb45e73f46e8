/** `schism runs`: list runs, newest first. */

import { relative } from 'node:path'
import { parseOption } from '../../checkers/core/options.ts'
import { RunIndex } from '../../results/archive/index.ts'
import { rowOutcomes } from '../../results/archive/row.ts'
import { type RunFilter, selectRuns } from '../../results/archive/select.ts'
import { omitUndefined } from '../../results/defined.ts'
import { type Conclusion, VALID } from '../../results/outcome.ts'
import { formatRunList } from '../../results/report/runs-text.ts'
import { pluralize } from '../../results/report/text.ts'
import { MAX_SEED } from '../../results/run-parameters.ts'
import { wallTime } from '../base/clock.ts'
import { UsageError } from '../base/errors.ts'
import { formatDidYouMean } from '../base/suggestion.ts'
import { type Arguments, defineCommand, printJson, splitLists } from './command.ts'
import { resolveStore, storeOption } from './shared-options.ts'

const list = { type: 'text', repeats: 'option' } as const

const options = {
  system: { ...list, summary: 'only these systems, separated by commas' },
  workload: { ...list, summary: 'only these workloads', alias: 'w' },
  faults: { ...list, summary: 'only runs with all of these faults', alias: 'f' },
  outcome: { ...list, summary: `only this outcome: ${rowOutcomes.join(', ')}` },
  seed: { type: 'integer', min: 0, max: MAX_SEED, summary: 'only this seed' },
  since: {
    type: 'text',
    summary: 'only runs since then: 2h, 7d, or a date such as 2026-11-21 or 2026-11-21T16:00',
  },
  search: { type: 'text', summary: 'only runs that contain these words' },
  limit: {
    type: 'integer',
    min: 1,
    max: 1e6,
    summary: 'maximum number of runs to list',
    default: 50,
  },
  ...storeOption,
} as const

export const runsCommand = defineCommand({
  options,
  examples: [
    ['runs --outcome violation', 'all runs with a violation'],
    ['runs --system etcd,raft --since 7d --json', 'the last week, for programs'],
    ['runs --quiet --limit 1', 'only the ID of the newest run'],
  ],
  run: runs,
})

async function runs(args: Arguments<typeof options>): Promise<readonly Conclusion[]> {
  const selection = parseSelection(args)
  const limit = args.limit
  const store = resolveStore(args)
  const all = new RunIndex(store).rows()
  const matched = selectRuns(all, selection)
  const shown = matched.slice(0, limit)
  if (args.json) {
    printJson({ store, total: all.length, matched: matched.length, runs: shown })
    return [VALID]
  }
  if (args.quiet) {
    for (const { id } of shown) console.log(id)
    return [VALID]
  }
  for (const text of shown.length === 0 ? [] : formatRunList(shown, width())) console.log(text)
  const place = relative(process.cwd(), store) || '.'
  const left = matched.length - shown.length
  const more = left === 0 ? '' : `, ${left} more with --limit ${matched.length}`
  console.log(`${pluralize(matched.length, 'run')} of ${all.length} in ${place}${more}`)
  return [VALID]
}

/** Line width: that of the terminal, otherwise 160 columns for logs. */
const width = (): number => Math.max(100, process.stdout.columns ?? 160)

const parseSelection = (args: Arguments<typeof options>): RunFilter => {
  const since = args.since
  const outcomes = splitLists(args.outcome)
  for (const outcome of outcomes)
    if (!rowOutcomes.some((known) => known === outcome))
      throw new UsageError(`--outcome ${outcome}: unknown${formatDidYouMean(outcome, rowOutcomes)}`)
  return {
    systems: splitLists(args.system),
    workloads: splitLists(args.workload),
    faults: splitLists(args.faults),
    outcomes,
    ...omitUndefined({ search: args.search, seed: args.seed }),
    ...(since === undefined ? {} : { since: timeOf(since) }),
  }
}

const age = { type: 'duration', unit: 'ms', min: 0, max: 36_500 * 86_400_000, summary: '' } as const

/** Converts a duration before now, or a date, to ISO 8601. */
const timeOf = (text: string): string => {
  const date = /^\d{4}-\d\d-\d\d/.test(text) ? Date.parse(text) : Number.NaN
  const ago = parseOption(age, text)
  const at = Number.isNaN(date)
    ? wallTime().getTime() - ('value' in ago ? ago.value : Number.NaN)
    : date
  if (Number.isNaN(at))
    throw new UsageError(
      `--since ${text}: expected a duration such as 2h or 7d, or a date such as 2026-11-21`,
    )
  return new Date(at).toISOString()
}
