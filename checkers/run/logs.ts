/**
 * Judges what the nodes have logged. A report of a sanitizer or a race detector, a failed assertion, and a line that
 * matches a user's pattern are violations. Other alarming lines pass with an excuse, so that every report shows them.
 *
 * A report with which a process has crashed is left to `processes.ts`, so that one bug is one finding.
 */
import type { Anomaly, Checker, Verdict } from '../core/checker.ts'
import { type ExcuseName, mergeExcuses, type UsedExcuse } from '../core/excuses.ts'
import { type History, INVOKE, NEMESIS } from '../core/history/history.ts'
import { withRules } from '../core/rule.ts'
import { runRules } from '../rules/run.ts'
import { type Episode, findObservations, formatEpisodeName, readEpisodes } from '../shared/fault-events.ts'
import { formatTime, pluralize, truncate } from '../shared/format.ts'
import { explainsFailure } from './assertions.ts'
import { type CrashOptions, findExitExcuse } from './exit-excuses.ts'
import { describeBug, type Exit, findFatalReport, isLastWords, listTimes, type Report } from './last-words.ts'
import { isCrash } from './processes.ts'

const ANOMALY_TYPES = {
  sanitizer: 'sanitizer-report',
  'data-race': 'data-race',
  assertion: 'logged-assertion',
  pattern: 'log-pattern',
} as const

/** A server may say anything when it stops for these reasons, because schism has caused them. */
const CAUSED_EXITS: readonly (ExcuseName | undefined)[] = [
  'exit-after-local-fault',
  'exit-on-damaged-data',
  'refused-torn-files',
  'declared-stop',
]

interface Context {
  readonly history: History
  readonly episodes: readonly Episode[]
  readonly exits: readonly { readonly exit: Exit; readonly excuse: ExcuseName | undefined }[]
  /** The report of the crash that the verdict describes, and the same report of later crashes. */
  readonly ofCrashes: readonly Report[]
}

export const createLogChecker = (options: CrashOptions): Checker =>
  withRules([runRules.log], (history) => {
    const [scan] = findObservations(history, 'log-scan')
    const [unread] = findObservations(history, 'unread-log')
    const otherwise: Verdict = unread
      ? { valid: 'unknown', reason: `not all logs were judged: ${unread.reason}` }
      : { valid: true, ...(scan && { stats: { lines: scan.lines } }) }
    const reports = findObservations(history, 'log-report')
    if (reports.length === 0) return otherwise
    const context = readContext(history, reports, options)
    const fates = reports.flatMap((report) => judgeReport(report, context) ?? [])
    const excuses = sumExcuses(fates.filter((fate) => 'name' in fate))
    const anomalies = fates
      .filter((fate) => 'type' in fate)
      .toSorted((a, b) => (a.time ?? Number.MAX_VALUE) - (b.time ?? Number.MAX_VALUE))
    // Replicas run the same code, and often print the same report.
    const [first, ...rest] = Map.groupBy(anomalies, ({ type, cause }) => JSON.stringify([type, cause]))
      .values()
      .map(mergeAnomalies)
    return first === undefined ? { ...otherwise, excuses } : { valid: false, anomalies: [first, ...rest], excuses }
  })

const readContext = (history: History, reports: readonly Report[], options: CrashOptions): Context => {
  const episodes = readEpisodes(history)
  const exits = findObservations(history, 'exit').map((exit) => ({
    exit,
    excuse: findExitExcuse(exit, episodes, history, options)?.name,
  }))
  const crashes = exits.flatMap(({ exit, excuse }) => (excuse === undefined && isCrash(exit, episodes) ? exit : []))
  const fatal = crashes.map((crash) => findFatalReport(reports, crash))
  const name = (one?: Report) => one && withoutNumbers(describeBug(one))
  const ofCrashes = fatal.filter((one): one is Report => one !== undefined && name(one) === name(fatal[0]))
  return { history, episodes, exits, ofCrashes }
}

/** Returns undefined if the exit of the process already shows the report. */
const judgeReport = (report: Report, context: Context): Anomaly | UsedExcuse | undefined => {
  const { type, count, message, place, node } = report
  const excuse = (name: ExcuseName, why = ''): UsedExcuse => ({ name, count, detail: describeBriefly(report) + why })
  if (report.isIgnored) return excuse('ignored-log-line')
  if (type === 'alarm' || type === 'corruption') {
    const isShown = listTimes(report).every((time) => context.exits.some(({ exit }) => isLastWords(report, time, exit)))
    return isShown ? undefined : excuse(type === 'alarm' ? 'alarming-log-line' : 'logged-corruption')
  }
  if (context.ofCrashes.includes(report)) return undefined
  if (isEcho(report, context.history)) return excuse('echoed-log-line')
  const explained = listTimes(report).map((time) => ({ time, why: explainByFault(report, time, context) }))
  const failure = explained.find(({ why }) => why === undefined)
  if (failure === undefined) return excuse('log-line-after-fault', `; ${explained[0]!.why}`)
  const repeats = count > 1 ? ` (${count} times)` : ''
  return {
    type: ANOMALY_TYPES[type],
    summary: `${describeSource(report, failure.time)}: ${type === 'pattern' ? report.text : describeBug(report)}${repeats}`,
    ops: [],
    node,
    ...(failure.time !== undefined && { time: failure.time }),
    ...(report.lines && { log: report.lines }),
    cause: { message, ...(place !== undefined && { place }) },
  }
}

const withoutNumbers = (text: string): string => text.replaceAll(/0x[\da-f]+|\d+/g, '')

/** No fault makes a correct program race or misuse its memory. */
const explainByFault = (report: Report, time: number | undefined, { episodes, exits }: Context): string | undefined => {
  const { type, node, text } = report
  if (type !== 'assertion' && type !== 'pattern') return undefined
  const before = episodes.filter(({ requestedAt }) => requestedAt <= (time ?? report.time))
  const fault = before.findLast(
    (one) => explainsFailure(one, node, text) || (one.harm === 'deletes-data' && one.targets.includes(node)),
  )
  if (fault !== undefined) return `the fault ${formatEpisodeName(fault)} explains this`
  const isExcused = exits.some(({ exit, excuse }) => {
    const isOfFault = CAUSED_EXITS.includes(excuse) || (type === 'assertion' && excuse === 'gave-up-at-start')
    return isOfFault && isLastWords(report, time, exit)
  })
  return isExcused && before.length > 0 ? 'its exit has an excuse' : undefined
}

/** How much of a client's value around the match the line must have too. */
const ECHO_CONTEXT = 20

function* listTexts(value: unknown): Generator<string> {
  if (typeof value === 'string') yield value
  else if (typeof value === 'object' && value !== null)
    for (const [name, inner] of Object.entries(value)) yield* [name, ...listTexts(inner)]
}

/** Whether the line no longer matches without the values that clients have sent. O(events) */
const isEcho = ({ text, match, place = '' }: Report, history: History): boolean => {
  const { type, process } = history.columns
  let rest = text
  for (let position = 0; position < history.length && rest.includes(match); position++) {
    if (type[position] !== INVOKE || process[position] === NEMESIS) continue
    const { key, value } = history.event(position)
    if (typeof key !== 'string' && (typeof value === 'number' || value === null)) continue
    for (const sent of listTexts([key, value])) {
      // A true report may begin with the same line, but has its own stack.
      if (!sent.includes(place.split(' and ')[0]!)) continue
      for (const line of [...sent.split('\n'), JSON.stringify(sent).slice(1, -1)]) {
        const at = line.indexOf(match)
        if (at >= 0)
          rest = rest.replaceAll(line.slice(Math.max(0, at - ECHO_CONTEXT), at + match.length + ECHO_CONTEXT), '')
      }
    }
  }
  return text.includes(match) && !rest.includes(match)
}

const describeSource = ({ node, file }: Report, time: number | undefined): string =>
  `${node}${file === undefined ? '' : ` in ${file}`}${time === undefined ? '' : ` at ${formatTime(time)}`}`

const BRIEF_LENGTH = 180

const describeBriefly = (report: Report): string => {
  const { text, match } = report
  const from = Math.max(0, text.indexOf(match) + Math.min(match.length, BRIEF_LENGTH / 2) - BRIEF_LENGTH + 20)
  return `${describeSource(report, report.times[0])}: ${truncate(from > 0 ? `…${text.slice(from)}` : text, BRIEF_LENGTH)}`
}

const MAX_EXAMPLES = 3

/** Quotes a few lines for each excuse, so that a frequent and harmless line does not hide the others. */
const sumExcuses = (used: readonly UsedExcuse[]): readonly UsedExcuse[] =>
  mergeExcuses(used).map((sum) => {
    const details = used.flatMap(({ name, detail }) => (name === sum.name ? detail! : []))
    const distinct = [...Map.groupBy(details, withoutNumbers).values()].map(([first]) => first)
    return { ...sum, detail: distinct.slice(0, MAX_EXAMPLES).join(' | ') }
  })

const mergeAnomalies = (same: readonly Anomaly[]): Anomaly => {
  const [first, others] = [same[0]!, new Set(same.map(({ node }) => node)).size - 1]
  return others === 0 ? first : { ...first, summary: `${first.summary} (and on ${pluralize(others, 'other node')})` }
}
