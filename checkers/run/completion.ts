/**
 * Checks that a run reached its end, and reports how many keys and nodes its final reads covered. A history that was
 * cut off may lack exactly the events that show a violation, so it is never valid. O(events).
 */

import type { Checker } from '../core/checker.ts'
import { type History, INVOKE, NEMESIS, NONE } from '../core/history/history.ts'
import { fieldsOf } from '../core/js-values.ts'
import { isAnswered } from '../shared/answered.ts'
import { findObservations } from '../shared/fault-events.ts'
import { formatTime, pluralize } from '../shared/format.ts'
import { describeIdleTime, findIdleTime } from './expiry.ts'

export const completionChecker: Checker = (history) => {
  const phase = findObservations(history, 'phase').at(-1)?.phase
  if (phase !== 'end') {
    const where = phase === undefined ? 'before its clients started' : `in the ${phase} phase`
    return { valid: 'unknown', code: 'incomplete-run', reason: `the run stopped ${where}` }
  }
  const [stopped] = findObservations(history, 'stopped')
  if (stopped !== undefined) {
    const reason = `the run was stopped at ${formatTime(stopped.time)}, after the first violation (${stopped.anomaly})`
    return { valid: 'unknown', code: 'incomplete-run', reason, notes: [reason] }
  }
  const { attempts, answers, keys, keysRead, silentNodes, readsKeys } = countFinalReads(history)
  if (attempts > 0 && answers === 0) {
    const reason = `none of the ${pluralize(attempts, 'final read')} was answered`
    return { valid: 'unknown', code: 'no-final-reads', reason }
  }
  const idle = findIdleTime(history)
  const notes = [
    ...(idle ? [`until ${formatTime(idle.time)}, ${describeIdleTime(idle)}`] : []),
    ...(readsKeys && keysRead < keys ? [`the final reads covered only ${keysRead} of ${pluralize(keys, 'key')}`] : []),
    ...(silentNodes.length > 0 ? [`no final read was answered at ${silentNodes.join(', ')}`] : []),
  ]
  return { valid: true, notes, ...(readsKeys ? { stats: { keys, keysRead } } : {}) }
}

const countFinalReads = (history: History) => {
  const { type, process, key, value } = history.columns
  const [used, read] = [new Set<number>(), new Set<number>()]
  const [asked, answering] = [new Set<string | undefined>(), new Set<string | undefined>()]
  const counts = { attempts: 0, answers: 0, readsKeys: false }
  let isFinal = false
  for (let position = 0; position < history.length; position++) {
    if (process[position] === NEMESIS) isFinal ||= fieldsOf(value.at(position)).phase === 'final'
    else if (type[position] !== INVOKE) continue
    else if (!isFinal) used.add(key[position]!)
    else {
      counts.attempts++
      counts.readsKeys ||= key[position] !== NONE
      asked.add(history.nodeName(position))
      if (!isAnswered(history, position)) continue
      counts.answers++
      answering.add(history.nodeName(position))
      read.add(key[position]!)
    }
  }
  used.delete(NONE)
  return {
    ...counts,
    keys: used.size,
    keysRead: [...used].filter((one) => read.has(one)).length,
    silentNodes: [...asked].filter((node) => node !== undefined && !answering.has(node)).toSorted(),
  }
}
