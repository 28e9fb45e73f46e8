/** The rows of a story that come from the history: calls, faults, changes of leader and a crash. */
import type { History } from '../../../checkers/core/history/history.ts'
import { describeIdleTime, findIdleTime } from '../../../checkers/run/expiry.ts'
import type { FoundAnomaly } from '../../contracts/run.ts'
import type { OperationView } from '../proof.ts'
import type { FaultView, LeaderChange } from '../run-events.ts'
import { formatDuration, formatList, formatSeconds, printableLine } from '../text.ts'
import type { Step } from './steps.ts'
import type { StoryRow } from './story-text.ts'

export const toCallRow = (call: OperationView, isWrong: boolean): StoryRow => {
  const { process, node, f, key, value, outcome, error, fromNs, toNs } = call
  const who = `process ${process}${node && ` at ${node}`}`
  // The name of an invariant is a sentence, and must not run into its value.
  const what = [f.includes(' ') ? `"${f}":` : f, key, value].filter((part) => part !== '').join(' ')
  const why = error && `: ${error}`
  const end = toNs === undefined ? 'never ends' : `${outcome} after ${formatDuration((toNs - fromNs) / 1e6)}${why}`
  const row = { at: fromNs, kind: 'call', op: call.index, from: '', text: `${who}: ${what}; ${end}` } as const
  return isWrong ? { ...row, kind: 'wrong', at: toNs ?? fromNs } : row
}

/**
 * The plan of a fault at one request or system call only finds that place. Its evidence says what happened there.
 * @param hit that request. The history records the fault only once it is complete, and so after its first effects
 */
export const toFaultRow = (fault: FaultView, hit: Step | undefined): StoryRow => {
  const { name, targets, planned, evidence, isAtOnePlace, losses, actedNs, healedNs } = fault
  const end = healedNs === undefined ? 'never healed' : `until ${formatSeconds(healedNs)} s`
  const usual =
    losses.length > 0
      ? `${name}: the power failed on ${targets}; ${evidence}`
      : `${name} on ${targets}${planned && ` (${planned})`}, ${end}`
  const text = isAtOnePlace ? `${name}: ${evidence}` : usual
  const lost = [hit, hit?.partner].find((step) => step?.isLost)
  return { at: Math.min(actedNs, lost?.at ?? Infinity), kind: 'fault', fault: name, from: '', text }
}

export const toLeaderRow = ({ timeNs, to }: LeaderChange): StoryRow => ({
  at: timeNs,
  kind: 'fault',
  from: '',
  text: `${formatList(to)} ${to.length === 1 ? 'now leads' : 'now claim to lead'}`,
})

/** A crash may come in the middle of the idle time, so its row stands at the start. */
export const toIdleRows = (history: History): readonly StoryRow[] => {
  const idle = findIdleTime(history)
  return idle ? [{ at: idle.time - 1e9 * idle.forS, kind: 'fault', from: '', text: describeIdleTime(idle) }] : []
}

/** An anomaly that no operation shows, such as a crash or a failed assertion, is the wrong row itself. */
export const toFailureRows = (anomaly: FoundAnomaly): readonly StoryRow[] => {
  const { type, rule, ops, node = 'a node', time, summary } = anomaly
  if (time === undefined || (type !== 'crash' && ops.length > 0)) return []
  const text = type === 'crash' ? `${node} crashes` : rule === 'log' ? `${node} logs the bug` : summary
  return [{ at: time, kind: 'wrong', from: '', text: printableLine(text, 200) }]
}
