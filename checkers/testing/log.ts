/** Small random histories of a log with one partition, and a brute-force test oracle for their anomalies. */
import * as fc from 'fast-check'
import { type EventInput, History, type Operation, type OpType } from '../core/history/history.ts'

type Entry = readonly [offset: number, message: number]

/** A transaction sends two messages, n and n + SECOND, so that all messages are distinct. */
const SECOND_MESSAGE_SHIFT = 100

const stepArbitrary = fc.record({
  process: fc.nat(2),
  f: fc.constantFrom('send', 'send', 'poll', 'poll', 'assign', 'txn'),
  from: fc.nat(3),
  polled: fc.array(fc.tuple(fc.nat(4), fc.nat(5)), { maxLength: 3 }),
  /** The offset that a send reports. 5 and 6 mean that it reports none. */
  offset: fc.nat(6),
  fate: fc.constantFrom<OpType>('ok', 'ok', 'ok', 'ok', 'ok', 'info', 'fail'),
  /** Whether another operation begins before this one completes. */
  open: fc.boolean(),
})

/**
 * Random log histories. Each message is sent at most once, but polls return random offsets and messages, so many are
 * wrong.
 */
export const logHistories: fc.Arbitrary<History> = fc
  .array(stepArbitrary, { minLength: 1, maxLength: 9 })
  .map((steps) => {
    const events: EventInput[] = []
    const open = new Map<number, EventInput>()
    const complete = (process: number): void => {
      const completion = open.get(process)
      if (completion !== undefined) events.push(completion)
      open.delete(process)
    }
    const retired = [0, 0, 0]
    steps.forEach(({ process: thread, f, from, polled, offset, fate, ...step }, message) => {
      complete(thread)
      const process = thread + 3 * retired[thread]!
      const sent = offset > 4 ? message : [offset, message]
      const poll = ['poll', { 0: polled }]
      const [asked, answer] = {
        assign: [[[0, from]], [[0, from]]],
        send: [[['send', 0, message]], [['send', 0, sent]]],
        poll: [[['poll', null]], [poll]],
        txn: [
          [
            ['send', 0, message],
            ['send', 0, message + SECOND_MESSAGE_SHIFT],
            ['poll', null],
          ],
          [['send', 0, sent], ['send', 0, [from, message + SECOND_MESSAGE_SHIFT]], poll],
        ],
      }[f]!
      events.push({ process, type: 'invoke', f, value: asked })
      open.set(thread, { process, type: fate, f, value: fate === 'ok' ? answer : asked })
      if (fate === 'info') retired[thread]!++
      if (!step.open) complete(thread)
    })
    for (const thread of [0, 1, 2]) complete(thread)
    return History.from(events)
  })

type Part = readonly [kind: string, ...rest: readonly unknown[]]

/** An operation with the messages that it sent and polled. Both lists are empty unless it completed with ok. */
interface ParsedOperation extends Operation {
  readonly sent: readonly (readonly [offset: number | undefined, message: number])[]
  readonly polled: readonly Entry[]
  readonly atEnd: boolean
}

const parseOperation = (operation: Operation): ParsedOperation => {
  const { f } = operation.invoke
  const parts = operation.outcome === 'ok' && f !== 'assign' ? (operation.completion!.value as Part[]) : []
  const polls = parts.filter(([kind]) => kind === 'poll').map(([, all]) => (all as { 0: Entry[] })[0])
  return {
    ...operation,
    sent: parts
      .filter(([kind]) => kind === 'send')
      .map(([, , given]) => (Array.isArray(given) ? (given as unknown as Entry) : [undefined, given as number])),
    polled: polls.flat(),
    atEnd: polls.length > 0 && polls.flat().length === 0,
  }
}

/**
 * One assignment of a consumer: its start offset and its operations. An error outside a transaction ends the
 * assignment.
 */
interface Assignment {
  readonly from: number | undefined
  readonly operations: readonly ParsedOperation[]
}

const listAssignments = (all: readonly ParsedOperation[]): readonly Assignment[] =>
  [...new Set(all.map(({ invoke }) => invoke.process))].flatMap((process) => {
    const assignments: { from: number | undefined; operations: ParsedOperation[] }[] = [
      { from: undefined, operations: [] },
    ]
    for (const one of all.filter(({ invoke }) => invoke.process === process)) {
      if (one.outcome !== 'ok') {
        if (assignments.at(-1)!.from !== undefined && one.invoke.f !== 'txn')
          assignments.push({ from: undefined, operations: [] })
      } else if (one.invoke.f === 'assign')
        assignments.push({ from: (one.invoke.value as Entry[])[0]![1], operations: [] })
      else assignments.at(-1)!.operations.push(one)
    }
    return assignments
  })

/** Indexes the messages of a history, and collects the anomalies found so far. */
const indexHistory = (history: History) => {
  const all = [...history.operations()]
    .map(parseOperation)
    .toSorted((a, b) => (a.completion?.index ?? 0) - (b.completion?.index ?? 0))
  const found: Record<string, number[]> = {}
  const report = (type: string, message: number): void => {
    found[type] = [...new Set([...(found[type] ?? []), message])].toSorted()
  }
  const seen = all.flatMap((one): Entry[] => [
    ...one.sent.filter((entry): entry is Entry => entry[0] !== undefined),
    ...one.polled,
  ])
  const findOffset = (message: number): number | undefined => seen.find((entry) => entry[1] === message)?.[0]
  const messageAt = (offset: number): number => seen.find((entry) => entry[0] === offset)![1]
  const offsets = [...new Set(seen.map(([offset]) => offset))].toSorted()
  const findSender = (message: number): Operation | undefined =>
    all.find(({ invoke }) => (invoke.value as Part[]).some(([kind, , sent]) => kind === 'send' && sent === message))
  const listPollers = (message: number): readonly ParsedOperation[] =>
    all.filter(({ polled }) => polled.some((entry) => entry[1] === message))
  const assignments = listAssignments(all)
  return {
    all,
    found,
    report,
    seen,
    findOffset,
    messageAt,
    offsets,
    findSender,
    listPollers,
    assignments,
  }
}
type HistoryIndex = ReturnType<typeof indexHistory>

/** Maps each anomaly type to the messages involved, sorted. A cycle is reported as message 0. */
export const findLogAnomalies = (history: History): Readonly<Record<string, readonly number[]>> => {
  const index = indexHistory(history)
  for (const judge of [judgeContents, judgePolls, judgeMissing, judgeVanished, judgeSends, judgeCycles]) judge(index)
  return index.found
}

const judgeContents = ({ all, report, seen, findOffset, messageAt, findSender }: HistoryIndex): void => {
  for (const [offset, message] of seen) {
    if (messageAt(offset) !== message) report('inconsistent-offsets', message)
    if (findOffset(message) !== offset) report('duplicate', message)
  }
  for (const poll of all)
    for (const [, message] of poll.polled) {
      const sender = findSender(message)
      if (sender?.outcome === 'fail') report('G1a', message)
      else if (sender === undefined || sender.invoke.index > poll.completion!.index) report('unexpected', message)
      if (sender?.invoke.index === poll.invoke.index) report('precommitted-read', message)
    }
}

const judgePolls = ({ report, offsets, messageAt, assignments }: HistoryIndex): void => {
  for (const { from, operations } of assignments) {
    let next = from
    for (const { polled } of operations)
      polled.forEach(([offset, message], at) => {
        const prefix = at === 0 ? '' : 'int-'
        if (next !== undefined && offset < next) report(`${prefix}nonmonotonic-poll`, message)
        const skipped = offsets.find((other) => other >= (next ?? offset) && other < offset)
        if (skipped !== undefined) report(`${prefix}poll-skip`, messageAt(skipped))
        next = offset + 1
      })
  }
}

const listSentMessages = ({ invoke }: Operation): readonly number[] =>
  (invoke.value as Part[]).flatMap(([kind, , message]) => (kind === 'send' ? [message as number] : []))

const judgeVanished = ({ all, report, findOffset, listPollers, assignments }: HistoryIndex): void => {
  for (const [, message] of all.flatMap(({ polled }) => polled))
    for (const { from, operations } of assignments) {
      const got = operations.flatMap(({ polled }) => polled.map(([offset]) => offset))
      const offset = findOffset(message)!
      const isAhead = (from ?? Infinity) <= offset && got.every((one) => one < offset)
      const isLater = ({ atEnd, invoke }: ParsedOperation): boolean =>
        atEnd && listPollers(message).every(({ completion }) => completion!.index < invoke.index)
      if (isAhead && operations.some(isLater)) report('vanished', message)
    }
}

const judgeMissing = ({ all, report, findOffset, findSender, listPollers, assignments }: HistoryIndex): void => {
  for (const sender of all)
    for (const message of listSentMessages(sender)) {
      if (listPollers(message).length > 0 || sender.outcome === 'fail') continue
      const offset = findOffset(message)
      const proving = sender.outcome === 'ok' ? [sender] : listSentMessages(sender).flatMap(listPollers)
      const end = Math.min(...proving.map(({ completion }) => completion!.index))
      const passing = assignments.filter(({ from, operations }) => {
        const first = operations.flatMap(({ polled }) => polled)[0]?.[0]
        const start = all.some(({ invoke }) => invoke.f === 'assign') ? (from ?? first) : 0
        return start !== undefined && (offset === undefined ? start === 0 : start <= offset)
      })
      const isBehind = ([other, value]: Entry): boolean =>
        offset === undefined ? (findSender(value)?.invoke.index ?? -1) > end : other > offset
      if (passing.some(({ operations }) => operations.some(({ polled }) => polled.some(isBehind))))
        report('lost-write', message)
      else if (
        passing.some(({ from, operations }) =>
          operations.some(({ atEnd, invoke }) => from !== undefined && atEnd && invoke.index > end),
        )
      )
        report('unseen', message)
    }
}

const judgeSends = ({ all, report, offsets, findOffset }: HistoryIndex): void => {
  for (const process of new Set(all.map(({ invoke }) => invoke.process))) {
    const sent = all
      .filter(({ invoke, outcome }) => invoke.process === process && outcome !== 'fail')
      .flatMap((one) => listSentMessages(one).map((message) => ({ one, message, offset: findOffset(message) })))
      .filter(({ offset }) => offset !== undefined)
    sent.slice(1).forEach(({ one, message, offset }, at) => {
      const before = sent[at]!
      const isInternal = before.one === one
      if (offset! < before.offset!) report(`${isInternal ? 'int-' : ''}nonmonotonic-send`, message)
      if (isInternal && offsets.some((other) => other > before.offset! && other < offset!))
        report('int-send-skip', message)
    })
  }
}

/**
 * Looks for a cycle of write-read and write-write dependencies, then for a cycle of write-read and real-time
 * dependencies.
 */
const judgeCycles = ({ all, report, offsets, findOffset, messageAt, findSender }: HistoryIndex): void => {
  const operations = all.map(({ invoke }) => invoke.index)
  const before = new Set<string>()
  const add = (from: Operation | undefined, to: Operation | undefined): void => {
    if (from !== undefined && to !== undefined && from.invoke.index !== to.invoke.index)
      before.add(`${from.invoke.index} ${to.invoke.index}`)
  }
  for (const poll of all) for (const [, message] of poll.polled) add(findSender(message), poll)
  const senders = offsets
    .filter((offset) => findOffset(messageAt(offset)) === offset)
    .map((offset) => findSender(messageAt(offset)))
    .filter((sender) => sender !== undefined && sender.outcome !== 'fail')
  senders.slice(1).forEach((sender, at) => {
    add(senders[at], sender)
  })
  if (hasCycle(operations, before)) report('cycle', 0)
  before.clear()
  for (const one of all) {
    for (const [, message] of one.polled)
      if ((findSender(message)?.invoke.index ?? 0) < one.completion!.index) add(findSender(message), one)
    for (const other of all) if (one.outcome === 'ok' && one.completion!.index < other.invoke.index) add(one, other)
  }
  if (hasCycle(operations, before)) report('cycle', 0)
}

const hasCycle = (operations: readonly number[], before: Set<string>): boolean => {
  for (const middle of operations)
    for (const from of operations)
      for (const to of operations)
        if (before.has(`${from} ${middle}`) && before.has(`${middle} ${to}`)) before.add(`${from} ${to}`)
  return operations.some((one) => before.has(`${one} ${one}`))
}

/**
 * Histories of a correct log. Offsets have gaps, indeterminate sends may take effect, and an error ends a client's
 * assignment.
 */
export const correctLogHistories: fc.Arbitrary<History> = fc
  .array(
    fc.record({
      thread: fc.nat(2),
      f: fc.constantFrom('send', 'send', 'poll', 'poll', 'poll', 'assign'),
      from: fc.constantFrom(0, 0, 2, 4),
      maxMessages: fc.nat(3),
      fate: fc.constantFrom<OpType>('ok', 'ok', 'ok', 'ok', 'ok', 'info', 'fail'),
      /** Whether a send takes effect when it is invoked, not when it completes. */
      early: fc.boolean(),
    }),
    { minLength: 1, maxLength: 40 },
  )
  .map((steps) => {
    const log: Entry[] = []
    const events: EventInput[] = []
    const open = new Map<number, () => void>()
    const positions = new Map<number, number>()
    const processes = [0, 1, 2]
    const append = (message: number): Entry => {
      const entry: Entry = [(log.at(-1)?.[0] ?? -1) + 1 + (message % 2), message]
      log.push(entry)
      return entry
    }
    const poll = (process: number, maxMessages: number): Readonly<Record<string, readonly Entry[]>> => {
      const position = positions.get(process)
      const rest = log.filter(([offset]) => position !== undefined && offset >= position)
      if (position === undefined || (maxMessages === 0 && rest.length > 0)) return {}
      const polled = rest.slice(0, maxMessages)
      if (polled.length > 0) positions.set(process, polled.at(-1)![0] + 1)
      return { 0: polled }
    }
    steps.forEach(({ thread, f, from, maxMessages, fate, early }, message) => {
      const complete = open.get(thread)
      if (complete !== undefined) {
        open.delete(thread)
        complete()
        return
      }
      const process = processes[thread]!
      const value = f === 'assign' ? [[0, from]] : [f === 'send' ? ['send', 0, message] : ['poll', null]]
      events.push({ process, type: 'invoke', f, value })
      let entry = f === 'send' && early && fate !== 'fail' ? append(message) : undefined
      open.set(thread, () => {
        if (fate !== 'ok') {
          positions.delete(process)
          if (fate === 'info') processes[thread]! += 3
          events.push({ process, type: fate, f, value })
          return
        }
        if (f === 'assign') positions.set(process, from)
        if (f === 'send') entry ??= append(message)
        const answer = {
          assign: value,
          send: [['send', 0, message % 3 === 0 ? message : entry]],
          poll: f === 'poll' ? [['poll', poll(process, maxMessages)]] : [],
        }[f]!
        events.push({ process, type: 'ok', f, value: answer })
      })
    })
    return History.from(events)
  })
