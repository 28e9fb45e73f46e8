/** Selects the log lines that explain a crash. */
import type { Anomaly } from '../../../checkers/core/checker.ts'
import type { LogLine, NodeLog } from '../log-excerpt.ts'

/** The error and the top of its stack trace. */
const CRASH_LINES_MAX = 3
/** Log timestamps and the time of an exit come from different clocks, which may differ by this much. */
const CLOCK_SLACK_NS = 1e9
/** How Java, Rust and Node begin a further stack trace of the same error. */
const CAUSE = /^\s*(Caused by:|\[cause\]:|Emitted 'error' event)/

/**
 * For an anomaly of one node that involves no operation, such as a crash, returns the first lines of the error that the
 * summary quotes. If it quotes none, returns the node's last lines before the anomaly.
 */
export const selectCrashLines = ({ node, time, summary }: Anomaly, logs: readonly NodeLog[]): readonly LogLine[] => {
  const lines = (logs.find((log) => log.node === node)?.lines ?? []).filter(({ text }) => text.trim() !== '')
  const until = (slackNs: number) => lines.filter(({ at = 0 }) => at <= (time ?? Infinity) + slackNs)
  const quoted = until(CLOCK_SLACK_NS).findLastIndex(
    ({ text }) => text.length > 10 && summary.includes(text.trim().slice(0, 80)),
  )
  if (quoted < 0) return until(0).slice(-CRASH_LINES_MAX)
  const near = until(CLOCK_SLACK_NS)
  const end = quoted + CRASH_LINES_MAX
  return [...near.slice(quoted, end), ...selectCauses(near.slice(end))]
}

/**
 * Returns the first lines of the last further stack trace. The error that matters often comes after the whole trace
 * of its wrapper.
 */
const selectCauses = (lines: readonly LogLine[]): readonly LogLine[] =>
  lines.filter(({ text }, at) => CAUSE.test(text) || CAUSE.test(lines[at - 1]?.text ?? '')).slice(-2)
