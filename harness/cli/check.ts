/** `schism check`: checks recorded histories: run folders, or files from other tools. */

import { availableParallelism } from 'node:os'
import { keyNames } from '../../checkers/shared/key-names.ts'
import { type Conclusion, hasReason, outcomeOfReason, outcomes } from '../../results/contracts/outcome.ts'
import type { VerdictRecord } from '../../results/contracts/run.ts'
import { makeUnjudgedVerdict } from '../../results/contracts/unjudged.ts'
import { omitUndefined } from '../../results/defined.ts'
import { FormatError } from '../../results/formats/format-error.ts'
import { refuseRoundedNumbers } from '../../results/formats/rounded-numbers.ts'
import { printableLine } from '../../results/report/text.ts'
import { monotonicMs } from '../base/clock.ts'
import { messageOf, UsageError } from '../base/errors.ts'
import { CoreSemaphore } from '../executor/slots.ts'
import { describeOutcomes } from '../judge/conclusions.ts'
import type { CheckerChoice, JudgeInput } from '../judge/input.ts'
import { JudgePool, withReport } from '../judge/pool.ts'
import type { JudgeResult } from '../judge/worker.ts'
import { createMainThreadJudge } from './check-threads.ts'
import { type Arguments, defineCommand, printJson, splitLists, warn } from './command.ts'
import { findHistory, historyArgument } from './history-argument.ts'
import {
  budgetOption,
  checkOptions,
  parseCheckLimits,
  parsePairs,
  parseReadOptions,
  readOptions,
  storeOption,
} from './shared-options.ts'

const positional = { input: { ...historyArgument, repeats: 'words' } } as const

/** A repeatable option with one value each time. `repeats: 'words'` would also consume the file names that follow. */
const several = { type: 'text', repeats: 'option' } as const

const options = {
  model: {
    type: 'text',
    summary: 'model or checker to use (see "schism list"), or a file that exports { init, step }',
    usually: 'inferred from the history',
    alias: 'm',
  },
  workload: { type: 'text', summary: 'file of the workload, if the run used one of your own' },
  'plug-in': {
    ...several,
    summary: 'file that exports your own faults, checkers, workloads or templates',
  },
  promise: {
    ...several,
    summary:
      'guarantee to check: linearizable (default), causal, read-your-writes, bounded-staleness:500ms, eventual, an ' +
      'isolation level or another of "schism list promises"; or all',
    alias: 'c',
  },
  'failed-cas': {
    type: 'choice',
    choices: ['observe', 'drop'],
    summary: 'observe: a failed compare-and-set proves that the value was different',
    usually: 'depends on the format',
  },
  'version-order': {
    ...several,
    summary: 'what rw-register may use to infer the order of writes: wfr-keys, sequential-keys, linearizable-keys',
  },
  tolerate: {
    ...several,
    summary: 'anomalies of transactions that are no violation, such as G2-item or internal',
  },
  option: {
    ...several,
    summary: 'name=value: option of the checker (see "schism list")',
    alias: 'o',
  },
  initial: { ...several, summary: 'initial state as JSON; KEY=JSON for a single key' },
  witness: {
    type: 'flag',
    summary: 'with --json: a linearization for each key, or the longest partial one',
  },
  html: { type: 'text', summary: 'write the HTML report to this file' },
  follow: {
    type: 'flag',
    summary: 'check a history while it grows, until its first violation, its end or Ctrl-C',
  },
  ...readOptions,
  budget: { ...budgetOption, summary: 'time limit for the command, such as 10m', usually: 'none' },
  ...checkOptions,
  'check-timeout': { ...checkOptions['check-timeout'], usually: '60s, or the budget' },
  ...storeOption,
} as const

type CheckArguments = Arguments<typeof positional & typeof options>

export const checkCommand = defineCommand({
  positional,
  options,
  common: ['model', 'promise', 'workload', 'initial', 'html', 'follow', 'check-timeout', 'memory', 'json'],
  examples: [
    ['check latest', 'the last run again, with the current checkers'],
    ['check history.edn --model cas-register --initial 0', 'a history from Jepsen'],
    ['check history.jsonl --promise sequential,causal --json', 'two consistency levels, output for programs'],
    ['check history.edn --html report.html', 'draw the history and its proof'],
    ['check txns.edn --model list-append --promise snapshot-isolation', 'list-append transactions, as in Elle'],
  ],
  interrupted: 'interrupted (press Ctrl-C again to quit now)',
  run: checkHistories,
})

async function checkHistories(args: CheckArguments, signal: AbortSignal): Promise<readonly Conclusion[]> {
  const choice = parseChoice(args)
  const ownFiles = await readOwnFiles(args)
  if (args.witness && !args.json) throw new UsageError('--witness: only works with --json')
  const show = args.witness ? ('witness' as const) : undefined
  const how = { ...parseReadOptions(args), ...omitUndefined({ choice, show, ownFiles }) }
  const paths = await Promise.all(args.input.map((text) => findHistory(args, text)))
  const htmlFile = args.html === undefined ? undefined : await import('./check-html.ts')
  const savePage = htmlFile?.openHtmlFile(args.html!, paths, args.follow)
  const inputs = paths.map((path): JudgeInput => ({ path, ...how, ...(savePage && { withHtml: true }) }))
  const threads = Math.min(inputs.length, availableParallelism())
  const output = args.json ? 'json' : args.quiet ? 'headline' : 'report'
  const limits = parseCheckLimits({
    ...args,
    'check-timeout': args['check-timeout'] ?? args.budget,
  })
  if (args.follow) {
    const { followHistory } = await import('./check-follow.ts')
    const options = { limits, output, budgetMs: args.budget, signal } as const
    return printVerdicts([followHistory(inputs, options)], output, args)
  }
  const reportMode = output === 'json' ? 'verdict' : 'report'
  using pool = new JudgePool(limits, reportMode, threads)
  const slots = new CoreSemaphore(threads)
  const judgeHere = await createMainThreadJudge(inputs, limits, reportMode)
  const early = inputs.length === 1 && output === 'report' ? new EarlyHeadline() : undefined
  const end = monotonicMs() + (args.budget ?? Number.POSITIVE_INFINITY)
  let hasViolation = false
  const check = async (input: JudgeInput, nth: number): Promise<JudgeResult> => {
    // Inputs that start at once get the whole time budget. Later inputs get the remaining time.
    const leftMs = nth < threads ? (args.budget ?? Infinity) : Math.ceil(end - monotonicMs())
    const message = 'not checked before the time limit (--budget)'
    if (leftMs <= 0) return { verdict: makeUnjudgedVerdict(input.path, { code: 'not-run', message }) }
    // Inputs start in their order, so the first violation starts before any other is known.
    const isHeadlineOnly = output === 'headline' || (isList(args) && hasViolation)
    const task = { ...input, isHeadlineOnly }
    const timeoutMs = Math.min(limits.timeoutMs, leftMs)
    const judged =
      (await judgeHere(task, timeoutMs, early?.print)) ?? (await pool.judge(task, timeoutMs, reportMode, early?.print))
    hasViolation ||= judged.verdict.outcome === 'violation'
    return judged
  }
  const checks = inputs.map((input, nth) => slots.use(1, () => check(input, nth)))
  const conclusions = await printVerdicts(isolateUsageErrors(checks, paths), output, args, early)
  savePage?.(await checks[0]!, output === 'report')
  return conclusions
}

/** The headline of a violation is printed as soon as it is certain, and the rest of the report when it is ready. */
class EarlyHeadline {
  private printed = ''

  readonly print = (text: string): void => {
    if (this.printed !== '') return
    console.log(text)
    this.printed = `${text}\n`
  }

  omitFrom(report: string): string {
    return report.startsWith(this.printed) ? report.slice(this.printed.length) : report
  }
}

/** An option may fit some histories and not others. It ends the command only if all of them refuse it alike. */
const isolateUsageErrors = (checks: readonly Promise<JudgeResult>[], paths: readonly string[]) => {
  const failures = checks.map((check) => check.then(() => undefined, messageOf))
  const isCommon = async (message: string): Promise<boolean> => {
    for (const failure of failures) if ((await failure) !== message) return false
    return true
  }
  return checks.map((check, nth) =>
    check.catch(async (error: unknown): Promise<JudgeResult> => {
      if (!(error instanceof UsageError) || (await isCommon(error.message))) throw error
      const path = paths[nth]!
      return { verdict: makeUnjudgedVerdict(path, { code: 'malformed-input', message: `${path}: ${error.message}` }) }
    }),
  )
}

/** A headline in a list. That of a run names only the system, and that of a violation leaves out errors. */
const formatListEntry = (headline: string, { input, outcome, reasons }: VerdictRecord): string => {
  const errors = outcome === 'violation' ? reasons.filter((reason) => outcomeOfReason(reason) === 'error') : []
  const details = [...(headline.includes(input) ? [] : [input]), ...errors.map(({ message }) => message)]
  return [headline, ...details.map((line) => printableLine(line))].join('\n  ')
}

/** Whether the output is the headline of each history, followed by the report of the first violation. */
const isList = ({ input, json, quiet, verbose }: CheckArguments): boolean =>
  input.length > 1 && !json && !quiet && !verbose

/** Prints the verdicts in the order of their inputs, each as soon as possible. */
const printVerdicts = async (
  all: readonly Promise<JudgeResult>[],
  how: 'json' | 'report' | 'headline',
  args: CheckArguments,
  early?: EarlyHeadline,
): Promise<readonly Conclusion[]> => {
  // The first failure ends the command. Later ones must not raise an unhandled rejection.
  for (const one of all) one.catch(() => {})
  const results: VerdictRecord[] = []
  let firstViolation: string | undefined
  for (const one of all) {
    const judged = await one
    const { verdict } = judged
    results.push(verdict)
    if (hasReason(verdict, 'malformed-input')) warn(verdict.reasons[0]!.message)
    else if (how !== 'json') {
      const { report } = await withReport(judged)
      const text = args.verbose ? report.text : (await import('../judge/report.ts')).formatBriefly(report)
      const gap = results.length > 1 ? '\n' : ''
      const headline = text.split('\n\n')[0]!
      if (how === 'report' && !isList(args)) console.log(gap + (early?.omitFrom(text) ?? text))
      else console.log(all.length > 1 ? formatListEntry(headline, verdict) : headline)
      if (verdict.outcome === 'violation') firstViolation ??= text
    }
  }
  if (isList(args) && firstViolation !== undefined) console.log(`\n${firstViolation}`)
  if (how === 'json') printJson({ results })
  else if (results.length > 1) console.log(`\n${summarize(results)}`)
  return results
}

/** The last verdict on the screen may be valid, so the output ends with the counts and with the worst input. */
const summarize = (results: readonly VerdictRecord[]): string => {
  const counts = `${results.length} histories: ${describeOutcomes(results)}`
  const [worst] = outcomes.flatMap((wanted) => results.filter(({ outcome }) => outcome === wanted))
  return worst!.outcome === 'valid' ? counts : `${counts}\nfirst ${worst!.outcome}: ${printableLine(worst!.input)}`
}

/**
 * Loads the user's workload and plug-in files, to report their errors before any history is read.
 * @throws UsageError
 */
const readOwnFiles = async (args: CheckArguments): Promise<JudgeInput['ownFiles']> => {
  const { workload, 'plug-in': plugIns } = args
  if (workload === undefined && plugIns.length === 0) return undefined
  const ownFiles = { workloadFiles: workload === undefined ? [] : [workload], plugIns }
  await (await import('../judge/own-plug-ins.ts')).loadNamedFiles({ ownFiles })
  return ownFiles
}

/** The model and settings given by options; undefined if there are none. */
const parseChoice = (args: CheckArguments): CheckerChoice | undefined => {
  const { model, 'failed-cas': failedCas } = args
  const consistency = splitLists(args.promise)
  const versionOrder = splitLists(args['version-order'])
  const tolerate = splitLists(args.tolerate)
  const options = parsePairs(args.option)
  const choice: CheckerChoice = {
    ...omitUndefined({ model, failedCas }),
    ...(consistency.length === 0 ? {} : { consistency }),
    ...(versionOrder.length === 0 ? {} : { versionOrder }),
    ...(tolerate.length === 0 ? {} : { tolerate }),
    ...(Object.keys(options).length === 0 ? {} : { options }),
    ...parseInitialStates(args.initial),
  }
  return Object.keys(choice).length === 0 ? undefined : choice
}

/** Parses `--initial`: a JSON value for all keys, or KEY=JSON for one key. */
const parseInitialStates = (texts: readonly string[]): Pick<CheckerChoice, 'initial' | 'initials'> => {
  const all = texts.filter((text) => tryParseJson(text) !== undefined)
  const own = texts
    .filter((text) => !all.includes(text))
    .map((text) => {
      const at = text.indexOf('=')
      const [key, state] = [text.slice(0, at), tryParseJson(text.slice(at + 1))]
      if (at > 0 && state !== undefined)
        return [String(keyNames.of((tryParseJson(key) ?? { value: key }).value)), state.value] as const
      throw new UsageError(`--initial ${text}: expected a JSON value such as 0, null or "text", or KEY=JSON`)
    })
  if (all.length > 1) throw new UsageError(`--initial ${all[1]}: there is already an initial state for all keys`)
  const [initial] = all.map(tryParseJson)
  return {
    ...(initial === undefined ? {} : { initial }),
    ...(own.length === 0 ? {} : { initials: Object.fromEntries(own) }),
  }
}

const tryParseJson = (text: string): { readonly value: unknown } | undefined => {
  try {
    return { value: refuseRoundedNumbers(JSON.parse(text) as unknown, text) }
  } catch (error) {
    if (error instanceof FormatError) throw new UsageError(`--initial ${text}: ${error.message}`)
    return undefined
  }
}
