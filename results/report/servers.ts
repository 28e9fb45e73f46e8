/**
 * Finds the node that has answered an operation in the log of messages. A client may follow a redirect without
 * reporting it, and the node that has answered matters more than the one that it has asked first. The result goes into
 * `servedBy`, so that the story, the proof and the timeline name the same node.
 */
import { type History, OK } from '../../checkers/core/history/history.ts'
import type { RunRecord, VerdictRecord } from '../contracts/run.ts'
import { isClient, parseMessageLine } from './message-lines.ts'
import type { MessageLogChunk } from './message-pieces.ts'
import { lowerBound } from './numbers.ts'

interface ServersInput {
  readonly run?: RunRecord | undefined
  readonly verdict: VerdictRecord
  readonly history: History
  readonly messages?: readonly MessageLogChunk[]
}

/** The logs round their times by up to this much, ns. */
const ROUNDING_NS = 1e5
const TO_CLIENT = /^\S+ \S+ -> c(?:\d+|lients) .*/gm

/** All reports of a run get the same history, because the analysis of their story is cached by it. */
const known = new WeakMap<
  readonly MessageLogChunk[],
  { readonly inputs: readonly unknown[]; readonly named: History }
>()

/** Returns the input of a report, with the servers of the operations that a violation may show. */
export const withServers = <T extends ServersInput>(input: T): T => {
  const { verdict, history, messages = [] } = input
  if (messages.length === 0 || verdict.anomalies.length === 0) return input
  const inputs = [verdict, history]
  if (!known.get(messages)?.inputs.every((one, nth) => one === inputs[nth]))
    known.set(messages, { inputs, named: history.withServers(findServers(history, listEnds(input), messages)) })
  return { ...input, history: known.get(messages)!.named }
}

/** Lists the completions that need a server, in their order: those of the proofs, or all of a minimized run. */
const listEnds = ({ run, verdict, history }: ServersInput): readonly number[] => {
  const { index, type, partner } = history.columns
  const proving = new Set([...verdict.anomalies, ...(verdict.placement?.anomalies ?? [])].flatMap(({ ops }) => ops))
  const ends: number[] = []
  for (let end = 0; end < history.length; end++) {
    const start = type[end] === OK && history.servedBy.at(end) === undefined ? index[partner[end]!] : undefined
    if (start !== undefined && (run?.schedule.calls !== undefined || proving.has(start))) ends.push(end)
  }
  return ends
}

/** An operation gets a server if only one node has answered a client when it ended. */
const findServers = (history: History, ends: readonly number[], pieces: readonly MessageLogChunk[]) => {
  const times = ends.map((end) => history.columns.time[end]!)
  const listNear = (from: number, to: number): readonly number[] =>
    ends.slice(lowerBound(times, from - ROUNDING_NS), lowerBound(times, to + ROUNDING_NS))
  const senders = new Map<number, Set<string>>()
  for (const [nth, { fromNs, bytes }] of pieces.entries()) {
    if (listNear(fromNs, pieces[nth + 1]?.fromNs ?? Infinity).length === 0) continue
    for (const [text] of new TextDecoder().decode(bytes).matchAll(TO_CLIENT)) {
      const line = parseMessageLine(text)
      // Neither a node's request to an outside host nor its status for schism answers an operation.
      if (line === undefined || isClient(line.from) || /#\d+$/.test(line.fate) || line.type.startsWith('status'))
        continue
      for (const end of listNear(line.at, line.at)) senders.getOrInsert(end, new Set()).add(line.from)
    }
  }
  return new Map([...senders].flatMap(([end, [node, ...others]]) => (others.length > 0 ? [] : [[end, node!] as const])))
}
