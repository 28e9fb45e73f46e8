/**
 * The text format of PolySI (Huang et al., VLDB 2023): one access a line, `w(key,value,session,transaction)` or the
 * same with `r`. Plume and AWDIT use it too, and give the writes of aborted transactions the transaction -1.
 */
import { appendTo } from '../../checkers/core/maps.ts'
import { toExactValue } from './edn-numbers.ts'
import { excerpt, type HistoryFormat } from './format.ts'
import { FormatError } from './format-error.ts'
import { addSessions, type RegisterAccess, type Sessions, type Transaction, zeroAsNull } from './sessions.ts'

export const polysi: HistoryFormat = {
  name: 'polysi',
  summary: "PolySI's lines such as w(key,value,session,transaction)",
  jepsen: false,
  recognises: (head) => /^\s*[rw]\(-?\d/.test(head),
  read: (source, sink) => addSessions(readSessions(source.rest().toString(), source.name), sink),
}

const ACCESS = /^([rw])\((-?\d{1,20}), *(-?\d{1,20}), *(\d{1,9}), *(-1|\d+)\)$/
const ABORTED = '-1'

const readSessions = (text: string, name: string): Sessions => {
  const sessions = new Map<number, Transaction[]>()
  const begun = new Map<string, RegisterAccess[]>()
  for (const [nth, whole] of text.split('\n').entries()) {
    const line = whole.trim()
    if (line === '') continue
    const [, kind, key, value, session, transaction] = ACCESS.exec(line) ?? []
    if (kind === undefined)
      throw new FormatError(
        `${name}:${nth + 1}: found ${excerpt(line)}: expected r(key,value,session,transaction) or w(…), with integers`,
      )
    const process = Number(session)
    const id = `${process} ${transaction}`
    if (!begun.has(id) || transaction === ABORTED) {
      const accesses: RegisterAccess[] = []
      begun.set(id, accesses)
      appendTo(sessions, process, { accesses, outcome: transaction === ABORTED ? 'fail' : 'ok' })
    }
    begun.get(id)!.push([kind as 'r' | 'w', parseInteger(key!), zeroAsNull(parseInteger(value!))])
  }
  return sessions
}

const parseInteger = (digits: string): number | string => toExactValue(BigInt(digits))
