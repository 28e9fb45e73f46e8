/** For tests: logs, broadcast, watches, outboxes and replicated data types, each with a mutant for each rule. */
import {
  type BroadcastCall,
  type CrdtCall,
  DefiniteError,
  type DeliveryCall,
  type LogCall,
  type WatchCall,
  type WatchNotice,
} from '../../../harness/index.ts'
import { WatchServer } from '../watch-server.ts'
import { every, lazyMap, NEVER_WRITTEN_VALUE, type Store, withFailures } from './store.ts'

const MESSAGES_PER_POLL = 100
/** The offset at which the mutants of a log go wrong. */
const WRONG_OFFSET = 3

export const logs: Store<LogCall> = (_, bug) => {
  /** A gap has no message. */
  const logOf = lazyMap<(number | undefined)[]>(() => [])
  const positionsOf = lazyMap(() => new Map<number, number>())
  const committed = new Map<number, number>()
  const send = (partition: number, message: number): number => {
    const log = logOf(partition)
    const isWrong = log.length === WRONG_OFFSET
    if (isWrong && bug === 'lost') return log.push(undefined) - 1
    if (isWrong && bug === 'inconsistent-offsets') return log.push(undefined) - 2
    if (isWrong && bug === 'duplicate') log.push(message)
    if (isWrong && bug === 'phantom') log.push(NEVER_WRITTEN_VALUE)
    if (bug !== 'nonmonotonic-send') return log.push(message) - 1
    // The mutant keeps a gap for a much later message.
    if (log.length === 0) log.push(undefined)
    const offset = log.length >= 15 && log[0] === undefined ? 0 : log.length
    log[offset] = message
    return offset
  }
  const poll = (positions: Map<number, number>) => {
    const found = [...positions].map(([partition, from]) => {
      const entries = logOf(partition)
        .slice(from, from + MESSAGES_PER_POLL)
        .map((message, nth) => [from + nth, message] as const)
      const error = entries.length === 0 ? 0 : ({ 'poll-skip': 1, 'nonmonotonic-poll': -1 }[bug!] ?? 0)
      const isLast = Number(entries.at(-1)?.[1]) < 0
      positions.set(partition, from + entries.length + (isLast || (error < 0 && entries.length === 1) ? 0 : error))
      return [partition, entries.filter(([, message]) => message !== undefined)] as const
    })
    return Object.fromEntries(found.filter(([, entries]) => entries.length > 0))
  }
  const isUpdate = ({ f }: LogCall) => f === 'send'
  return withFailures(isUpdate, bug === 'aborted-read', ({ f, value }, { id }) => {
    const positions = positionsOf(id)
    if (f === 'poll') return [['poll', poll(positions)]]
    if (f === 'send')
      return value.map(([, partition, message]) => ['send', partition, [send(partition, message as number), message]])
    if (f === 'commit' && bug !== 'lost-commit') for (const [partition, next] of value) committed.set(partition, next)
    if (f === 'assign' || f === 'subscribe') positions.clear()
    if (f === 'assign') for (const [partition, from] of value) positions.set(partition, from)
    if (f === 'subscribe') for (const partition of value) positions.set(partition, committed.get(partition) ?? 0)
    return value
  })
}

export const broadcasts: Store<BroadcastCall> = (_, bug) => {
  const logOf = lazyMap<{ readonly message: number; readonly node: string }[]>(() => [])
  return ({ f, key, value }, { node }) => {
    const log = logOf(key)
    if (f === 'broadcast') {
      const after = log
        .slice(
          Math.max(
            0,
            log.findLastIndex((one) => one.node === node),
          ),
        )
        .map(({ message }) => message)
      log.push({ message: value as number, node })
      return { message: value, after }
    }
    const wrong: Record<string, typeof log> = {
      duplicated: [...log, ...log.slice(0, 1)],
      phantom: [...log, { message: NEVER_WRITTEN_VALUE, node }],
      lost: log.slice(1),
      disagreement: node === 'n3' ? log.slice(1) : log,
      'fifo-order': log.toReversed(),
      'causal-order': log.toSorted((a, b) => a.node.localeCompare(b.node)),
      'total-order': node === 'n3' ? log.toReversed() : log,
    }
    return (wrong[bug!] ?? log).map(({ message }) => message)
  }
}

/** How each mutant distorts the notices of a call of a watch that covers the revisions from `from` on. */
const distortions: Readonly<Record<string, (notices: readonly WatchNotice[], from: number) => readonly WatchNotice[]>> =
  {
    'out-of-order': (notices) => notices.toReversed(),
    duplicated: (notices) => notices.flatMap((notice) => [notice, notice]),
    'split-transaction': (notices) =>
      notices.flatMap(([revision, changes = []]) => changes.map((change): WatchNotice => [revision, [change]])),
    'before-start': (notices, from) =>
      notices.map(([revision, changes], nth) => [nth === 0 ? from - 1 : revision, changes!]),
    'after-progress': (notices) => [...notices.slice(-1).map(([revision]): WatchNotice => [revision]), ...notices],
    phantom: (notices) => notices.map(([revision]) => [revision, [['stranger', NEVER_WRITTEN_VALUE]]]),
    altered: (notices) => notices.map(([revision, changes]) => [revision + 1, changes!]),
    missing: (notices) => notices.toSpliced(1, notices.length > 2 ? 1 : 0),
  }

export const watches: Store<WatchCall> = (world, bug) => {
  const server = new WatchServer(
    (
      {
        undelivered: 'goes-silent',
        unreadable: 'stale-reads',
        'after-compaction': 'forgets-deletes',
      } as const
    )[bug as string],
  )
  return async (call, { id }) => {
    const { afterMs, value = call.value } = server.invoke(call, id)
    await world.sleep(afterMs)
    const { notices, from } = (value ?? {}) as { notices?: readonly WatchNotice[]; from: number }
    const distort = distortions[bug!]
    return distort && notices ? { ...(value as object), notices: distort(notices, from) } : value
  }
}

export const outboxes: Store<DeliveryCall> = (_, bug) => {
  const changesOf = lazyMap<number[]>(() => [])
  return ({ f, key, value }) => {
    const changes = changesOf(key)
    if (f === 'commit') {
      if (!value.rollsBack || bug === 'phantom') changes.push(value.id)
      if (value.rollsBack) throw new DefiniteError('rolled back')
      return value
    }
    const committed = changes.slice(bug === 'lost' ? 1 : 0)
    const delivered: Record<string, number[]> = {
      undelivered: key === 0 ? committed.slice(1) : committed,
      reordered: committed.toReversed(),
    }
    if (bug === 'duplicated') committed.push(...committed.slice(-1))
    return { committed, delivered: delivered[bug!] ?? committed }
  }
}

interface CrdtEntry {
  readonly f: string
  readonly id: number
  readonly value: number
  readonly entry?: string
}

/** The adds or writes that no later update has replaced. */
const listLive = (updates: readonly CrdtEntry[]): readonly CrdtEntry[] =>
  updates.filter(({ f, value }, at) =>
    f === 'write'
      ? at === updates.length - 1
      : f === 'add' && !updates.slice(at).some((one) => one.f === 'remove' && one.value === value),
  )

const computeState = (type: string, updates: readonly CrdtEntry[]): unknown => {
  if (type.endsWith('counter'))
    return updates.reduce((sum, { f, value }) => sum + (f === 'decrement' ? -value : value), 0)
  if (type === 'lww-register') return updates.at(-1)?.value ?? null
  if (type !== 'lww-map') return [...new Set(listLive(updates).map(({ value }) => value))]
  const latest = [...new Map(updates.map((one) => [one.entry, one])).values()]
  return Object.fromEntries(latest.flatMap(({ f, entry, value }) => (f === 'put' ? [[entry, value]] : [])))
}

export const crdts: Store<CrdtCall> = (_, bug) => {
  const updatesOf = lazyMap<CrdtEntry[]>(() => [])
  const isTurn = every(2)
  return ({ f, key, value }, { node }) => {
    const all = updatesOf(key)
    if (f === 'read') {
      const updates = bug === 'undelivered' && node === 'n3' ? [] : all
      const isWrong = bug === 'wrong-state' || (bug === 'divergence' && isTurn())
      const state = isWrong ? NEVER_WRITTEN_VALUE : computeState(String(key).split('/')[0]!, updates)
      return {
        updates: [...updates.map(({ id }) => id), ...(bug === 'phantom' ? [NEVER_WRITTEN_VALUE] : [])],
        state,
      }
    }
    const replaced = listLive(all).filter((one) => f === 'write' || one.value === value.value)
    const timestamp = all.push({ f, ...value }) * (bug === 'reversed-timestamps' ? -1 : 1)
    return {
      ...value,
      timestamp,
      observed: bug === 'wrong-observation' ? [] : replaced.map(({ id }) => id),
    }
  }
}
