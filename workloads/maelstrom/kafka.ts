/**
 * The workload `log`. As in Maelstrom, a client commits what it has polled and asks for the committed offsets at each
 * assignment, but chooses by itself where to go on.
 */
import { z } from 'zod'
import type { Operation } from '../../checkers/core/history/history.ts'
import type { Checker, LogCall, LogPoll, LogSend } from '../../harness/index.ts'
import log, { logOptions } from '../log.ts'
import {
  type Ask,
  afterFinalReads,
  defineProgramWorkload,
  listOf,
  openWith,
  promise,
} from './shared.ts'

const sent = z.object({ offset: z.int() })
const polled = z.object({
  msgs: z.record(z.string(), listOf(z.tuple([z.int(), z.number()]))).nullable(),
})
const committed = z.object({ offsets: z.record(z.string(), z.int()).nullable() })

/** The workload's last messages are negative, which programs do not expect. They travel as numbers above this one. */
const LAST = 1e9
const translate = (message: number): number =>
  message < 0 || message > LAST ? LAST - message : message

/** Moves the offsets behind the messages that it returns. */
const poll = async (offsets: Record<string, number>, ask: Ask) => {
  const { msgs } = await ask({ type: 'poll', offsets: { ...offsets } }, polled)
  // An empty list would claim the end of the log, and a node may lag.
  const found = Object.entries(msgs ?? {}).filter(
    ([key, { length }]) => key in offsets && length > 0,
  )
  const ends = found.map(([key, messages]) => [key, messages.at(-1)![0]] as const)
  if (ends.length > 0) await ask({ type: 'commit_offsets', offsets: Object.fromEntries(ends) })
  for (const [key, end] of ends) offsets[key] = end + 1
  return Object.fromEntries(
    found.map(([key, messages]) => [
      key,
      messages.map(([offset, one]) => [offset, translate(one)]),
    ]),
  )
}

/**
 * The checker of logs cannot tell a message that never comes from one that is late. Here it has had its time: in the end, the
 * node that acknowledged it still answers polls, and has nothing more.
 */
const findUnseen: Checker = (history) => {
  const operations = [...history.operations()]
  const unseen = new Map<string, Operation>()
  const lastPolls = new Map<unknown, Operation>()
  for (const one of operations) {
    const { f, value, node } = one.invoke
    if (f === 'send' && one.outcome === 'ok')
      unseen.set((value as [LogSend])[0].slice(1).join(), one)
    if (f === 'poll') lastPolls.set(node, one)
  }
  const polledBy = ({ invoke, completion }: Operation) =>
    Object.entries(
      (invoke.f === 'poll' && (completion?.value as [LogPoll] | undefined)?.[0][1]) || {},
    )
  for (const [key, messages] of operations.flatMap(polledBy))
    for (const [, message] of messages) unseen.delete(`${key},${message}`)
  for (const [name, { invoke }] of unseen) {
    const last = lastPolls.get(invoke.node)
    if (last?.outcome !== 'ok' || last.invoke.index < invoke.index || polledBy(last).length > 0)
      continue
    const [key, message] = name.split(',')
    const summary = `no poll returned ${unseen.size} of the acknowledged messages, such as ${translate(Number(message))} of key ${key}`
    return {
      valid: false,
      anomalies: [{ type: 'unseen', summary, ops: [invoke.index, last.invoke.index] }],
    }
  }
  return { valid: true }
}

export default defineProgramWorkload({
  ...log,
  plan: (context) => {
    const plan = log.plan({ ...context, options: { ...context.options, commits: false } })
    return { ...plan, checkers: { ...plan.checkers, delivery: afterFinalReads(findUnseen) } }
  },
  claim: promise('sequential', 'each offset has one message, and polls skip none'),
  options: {
    partitions: { ...logOptions.partitions, summary: 'number of keys' },
    'read-ms': { ...logOptions['read-ms'], default: 10_000 },
  },
  open: openWith<LogCall>(() => {
    let offsets: Record<string, number> = {}
    return async ({ f, value }, ask) => {
      if (f === 'assign') {
        offsets = Object.fromEntries(value)
        await ask({ type: 'list_committed_offsets', keys: Object.keys(offsets) }, committed)
        return value
      }
      if (f !== 'send') return [['poll', await poll(offsets, ask)]]
      const [[, key, message]] = value
      const { offset } = await ask(
        { type: 'send', key: String(key), msg: translate(message as number) },
        sent,
      )
      return [['send', key, [offset, message]]]
    }
  }),
})
