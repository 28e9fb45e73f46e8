/**
 * Checks scripted commands in a system's own language against their expected answers. This is for bugs that a fixed
 * sequence of steps reproduces, so no search is needed. O(n).
 * - `unexpected-answer`: the answer to a command differs from the expected one.
 */

import type { Anomaly, Checker, CheckerPlugin } from '../core/checker.ts'
import type { HistoryEvent } from '../core/history/history.ts'
import { getOwnValue } from '../core/maps.ts'
import { UnsupportedOperationError } from '../core/model.ts'
import { withRules } from '../core/rule.ts'
import { scriptRules } from '../rules/invariants.ts'
import { defineChecker, makeVerdict } from '../shared/define-checker.ts'
import { truncate } from '../shared/format.ts'

interface Command {
  readonly send: unknown
  readonly expect?: unknown
  readonly answer?: unknown
}

export const commandsChecker: Checker = withRules(
  Object.values(scriptRules),
  defineChecker('commands', (history, meter) => {
    const wrong: Anomaly[] = []
    let compared = 0
    let unanswered = 0
    /** The first command without an expected answer that did not succeed. It may have had to set something up. */
    let failed: string | undefined
    for (const { invoke, completion, outcome } of history.operations()) {
      meter.step()
      if (invoke.f !== 'command')
        throw new UnsupportedOperationError(`operation ${invoke.index}: f ${invoke.f}: expected command`)
      if (readCommand(invoke).expect === undefined) {
        if (outcome !== 'ok' && wrong.length === 0)
          failed ??= `operation ${invoke.index} (${completion?.error ?? 'no answer'})`
        continue
      }
      if (outcome !== 'ok') {
        unanswered++
        continue
      }
      compared++
      const { send, answer, expect } = readCommand(completion!)
      const difference = findDifference(answer, expect)
      if (difference !== undefined) wrong.push(formatAnomaly(invoke.index, send, difference))
    }
    const unknownReason = unanswered === 0 ? undefined : `${unanswered} commands with an expected answer have none`
    const verdict = makeVerdict(
      wrong,
      [unknownReason],
      { compared, wrong: wrong.length },
      compared === 0 ? 'no command has an expected answer' : undefined,
    )
    if (verdict.valid !== false || failed === undefined) return verdict
    return {
      ...verdict,
      notes: [`an earlier command did not succeed, which may explain the answer: ${failed}`],
    }
  }),
)

const readCommand = ({ index, value }: HistoryEvent): Command => {
  if (typeof value === 'object' && value !== null) return value as Command
  throw new UnsupportedOperationError(`event ${index}: value ${format(value)}: expected {send, expect, answer}`)
}

interface Difference {
  /** The path of the difference: `answer.state.messages`, `answer[0]`. */
  readonly place: string
  readonly found: unknown
  readonly expected: unknown
}

/** Finds the first mismatch. Lists must have the expected length; objects may have additional fields. */
export const findDifference = (found: unknown, expected: unknown, place = 'answer'): Difference | undefined => {
  const isObject = typeof expected === 'object' && expected !== null
  const isSameKind = typeof found === 'object' && found !== null && Array.isArray(found) === Array.isArray(expected)
  const hasLength = !Array.isArray(expected) || (isSameKind && expected.length === Object.keys(found).length)
  if (!isObject || !isSameKind || !hasLength)
    return !isObject && found === expected ? undefined : { place, found, expected }
  for (const [name, one] of Object.entries(expected)) {
    const part = getOwnValue(found as Readonly<Record<string, unknown>>, name)
    const at = Array.isArray(expected) ? `[${name}]` : `.${name}`
    const difference = findDifference(part, one, place + at)
    if (difference !== undefined) return difference
  }
  return undefined
}

const MAX_TEXT_LENGTH = 200

const format = (value: unknown): string =>
  truncate(typeof value === 'string' ? value : (JSON.stringify(value) ?? 'nothing'), MAX_TEXT_LENGTH)

const formatAnomaly = (index: number, send: unknown, { place, found, expected }: Difference): Anomaly => ({
  type: 'unexpected-answer',
  summary: `${format(send)}: ${place} is ${format(found)}, expected ${format(expected)}`,
  ops: [index],
})

export default {
  summary: 'commands of a plan are answered as the plan expects',
  check: commandsChecker,
} satisfies CheckerPlugin
