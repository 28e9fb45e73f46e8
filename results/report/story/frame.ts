/** The rows of a story that come from the history: calls, faults, changes of leader and a crash. */
import type { FoundAnomaly } from '../../run.ts'
import type { OperationView } from '../proof.ts'
import type { FaultView, LeaderChange } from '../run-events.ts'
import { formatDuration, formatList, formatSeconds } from '../text.ts'
import type { StoryRow } from './story-text.ts'

export const toCallRow = (call: OperationView, isWrong: boolean): StoryRow => {
  const { process, node, f, key, value, outcome, error, fromNs, toNs } = call
  const who = `process ${process}${node && ` at ${node}`}`
  // The name of an invariant is a sentence, and must not run into its value.
  const what = [f.includes(' ') ? `"${f}":` : f, key, value].filter((part) => part !== '').join(' ')
  const result = error === '' ? outcome : `${outcome}: ${error}`
  const end = toNs === undefined ? 'never ends' : `${result} after ${formatDuration((toNs - fromNs) / 1e6)}`
  const row = { at: fromNs, kind: 'call', from: '', text: `${who}: ${what}; ${end}` } as const
  return isWrong ? { ...row, kind: 'wrong', at: toNs ?? fromNs } : row
}

/** The plan of a fault at one request or system call only finds that place. Its evidence says what happened there. */
export const toFaultRow = (fault: FaultView): StoryRow => {
  const { name, targets, planned, evidence, isAtOnePlace, losses, actedNs, healedNs } = fault
  const end = healedNs === undefined ? 'never healed' : `until ${formatSeconds(healedNs)} s`
  const usual =
    losses.length > 0
      ? `${name}: the power failed on ${targets}; ${evidence}`
      : `${name} on ${targets}${planned && ` (${planned})`}, ${end}`
  const text = isAtOnePlace ? `${name}: ${evidence}` : usual
  return { at: actedNs, kind: 'fault', from: '', text }
}

export const toLeaderRow = ({ timeNs, to }: LeaderChange): StoryRow => ({
  at: timeNs,
  kind: 'fault',
  from: '',
  text: `${formatList(to)} ${to.length === 1 ? 'now leads' : 'now claim to lead'}`,
})

export const toCrashRows = ({ type, node, time }: FoundAnomaly): readonly StoryRow[] =>
  type === 'crash' && time !== undefined ? [{ at: time, kind: 'wrong', from: '', text: `${node} crashes` }] : []
