/**
 * Maelstrom's kafka workload: many short logs, checked by the `log` checker. As in Maelstrom, a client commits the
 * offsets that it has polled and fetches the committed offsets at each assignment, but it chooses its own position.
 */

import { z } from 'zod'
import type { Operation } from '../../checkers/core/history/history.ts'
import { onlyIfBroken, withRules } from '../../checkers/core/rule.ts'
import { logChecker } from '../../checkers/data-types/log/index.ts'
import { logRules } from '../../checkers/rules/messages.ts'
import { findPhaseStart } from '../../checkers/run/phases.ts'
import { createStatsChecker } from '../../checkers/run/stats.ts'
import type { Checker, LogCall, LogPoll, LogSend } from '../../harness/index.ts'
import {
  eachThread,
  later,
  milliseconds,
  stream,
  timeLimit,
  transactionOptions,
  transactions,
} from '../../harness/run/generators/index.ts'
import { findEndOffset, generateSendsAndPolls, readLogs, type SendOrPoll } from '../shared/keyed-logs.ts'
import { promiseLevelsByWorkload } from '../shared/promise-table.ts'
import {
  createMaelstromClaim,
  defineProgramClient,
  defineProgramWorkload,
  finalReadDelayNs,
  nullableListSchema,
  type SendRequest,
  settleOptions,
  unknownUnlessSettled,
} from './shared.ts'

const sendReply = z.object({ offset: z.int() })
const pollReply = z.object({
  msgs: z.record(z.string(), nullableListSchema(z.tuple([z.int(), z.number()]))).nullable(),
})
const committedOffsetsReply = z.object({ offsets: z.record(z.string(), z.int()).nullable() })

/** Bounds the final reads, in case a program keeps returning new messages forever. */
const MAX_FINAL_READ_NS = milliseconds(120_000)

/** Polls, commits, and advances `offsets` past the returned messages. */
const poll = async (offsets: Record<string, number>, ask: SendRequest) => {
  const { msgs } = await ask({ type: 'poll', offsets: { ...offsets } }, pollReply)
  // Drop keys without messages. The checker would treat an empty list as the end of the log, but the node may just be
  // lagging.
  const found = Object.entries(msgs ?? {}).filter(([key, { length }]) => key in offsets && length > 0)
  const ends = found.map(([key, messages]) => [key, messages.at(-1)![0]] as const)
  if (ends.length > 0) await ask({ type: 'commit_offsets', offsets: Object.fromEntries(ends) })
  for (const [key, end] of ends) offsets[key] = end + 1
  return Object.fromEntries(found)
}

/**
 * Reports lost messages, which the `log` checker cannot tell from late ones. An acknowledged message is lost if no poll
 * returned it, and the node that acknowledged it returned nothing in its last poll of that key in the final phase.
 */
const findUnseen: Checker = (history) => {
  const finalAt = findPhaseStart(history, 'final') ?? Number.POSITIVE_INFINITY
  const sends = new Map<string, Operation>()
  const seen = new Set<string>()
  const assignments = new Map<unknown, readonly (readonly [number, number])[]>()
  /** For each node and key, the last poll of the final phase if that poll returned no messages. */
  const emptyPolls = new Map<string, Operation | undefined>()
  for (const one of history.operations()) {
    const { f, value, node, process, time } = one.invoke
    if (one.outcome !== 'ok') continue
    if (f === 'send') sends.set((value as [LogSend])[0].slice(1).join(), one)
    if (f === 'assign') assignments.set(process, value as [number, number][])
    if (f !== 'poll') continue
    const logs = Object.entries((one.completion!.value as [LogPoll])[0][1] ?? {})
    for (const [key, messages] of logs) for (const [, message] of messages) seen.add(`${key},${message}`)
    for (const [key] of time < finalAt ? [] : (assignments.get(process) ?? []))
      emptyPolls.set(`${node} ${key}`, logs.length === 0 ? one : undefined)
  }
  const unseen = [...sends].filter(([name]) => !seen.has(name))
  for (const [name, { invoke }] of unseen) {
    const [key, message] = name.split(',')
    const last = emptyPolls.get(`${invoke.node} ${key}`)
    if (last === undefined) continue
    const summary = `no poll returned ${unseen.length} of the acknowledged messages, such as ${message} of key ${key}`
    return {
      valid: false,
      anomalies: [{ type: 'unseen', summary, ops: [invoke.index, last.invoke.index] }],
    }
  }
  return { valid: true }
}

/**
 * Runs the `log` checker and replaces "partition" with "key" in its messages. In Maelstrom, a partition is always the
 * network fault.
 */
const checkLogs: Checker = withRules(logChecker.rules, (history, limits) => {
  const verdict = logChecker(history, limits)
  const reword = (text: string): string => text.replaceAll(/\bpartition/g, 'key')
  if (verdict.valid === true) return verdict
  if (verdict.valid === 'unknown') return { ...verdict, reason: reword(verdict.reason) }
  const [first, ...rest] = verdict.anomalies.map((one) => ({
    ...one,
    summary: reword(one.summary),
  }))
  return { ...verdict, anomalies: [first!, ...rest] }
})

const options = {
  keys: transactionOptions.keys,
  'writes-per-key': {
    ...transactionOptions['writes-per-key'],
    summary: 'messages of a key before a fresh one is used',
    default: 16,
  },
  ...settleOptions,
  'read-ms': {
    type: 'integer',
    summary: 'time without a new message after which a client gives up its final polls',
    unit: 'ms',
    min: 1,
    max: 600_000,
    default: 10_000,
  },
} as const

export default defineProgramWorkload<LogCall, typeof options>({
  summary: 'logs by key: are messages lost, repeated, skipped or out of order?',
  claim: createMaelstromClaim('sequential', 'each offset has one message, and polls skip none'),
  safe: ['assign', 'poll'],
  promises: promiseLevelsByWorkload.once,
  options,
  plan({ random, options }) {
    const keyChoices = transactions<SendOrPoll>(
      stream(random.fork('keys').seed),
      {
        keys: options.keys,
        writesPerKey: options['writes-per-key'],
        length: [1, 1],
        choice: 'exponential',
      },
      { read: (key) => [key], write: (key, message) => [key, message] },
    )
    const randomStream = stream(random.fork('assignments').seed)
    const ends = new Map<number, number>()
    const waitNs = finalReadDelayNs(options)
    const idleTimeoutNs = milliseconds(options['read-ms'])
    return {
      generator: generateSendsAndPolls({
        keyChoices,
        randomStream,
        positions: new Map(),
        unread: new Map(),
      }),
      observe: (event) => {
        if (event.type !== 'ok' || event.f !== 'send') return
        const [key, end] = findEndOffset(event.value)
        ends.set(key, Math.max(end, ends.get(key) ?? end))
      },
      final: () =>
        later(waitNs, timeLimit(idleTimeoutNs + MAX_FINAL_READ_NS, eachThread(readLogs(ends, idleTimeoutNs)))),
      checkers: {
        log: checkLogs,
        stats: createStatsChecker({ needs: ['send', 'poll'] }),
        delivery: unknownUnlessSettled(withRules([onlyIfBroken(logRules.lost)], findUnseen)),
      },
    }
  },
  open: defineProgramClient<LogCall>(() => {
    let offsets: Record<string, number> = {}
    return async (call, ask) => {
      const { f, value } = call
      if (f === 'assign') {
        offsets = Object.fromEntries(value)
        if (!('isRewind' in call))
          await ask({ type: 'list_committed_offsets', keys: Object.keys(offsets) }, committedOffsetsReply)
        return value
      }
      if (f !== 'send') return [['poll', await poll(offsets, ask)]]
      const [[, key, msg]] = value
      const { offset } = await ask({ type: 'send', key: String(key), msg }, sendReply)
      return [['send', key, [offset, msg]]]
    }
  }),
})
