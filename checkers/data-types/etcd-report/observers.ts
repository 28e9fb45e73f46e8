/**
 * Observers are watches and reads of past revisions. They describe the store at certain revisions, regardless of when
 * they ran. So the search uses their contents as constraints on which request may create each revision.
 */
import { appendTo } from '../../core/maps.ts'
import { describeRequest, describeResult, describeVersion, describeWatch } from './describe.ts'
import type { EtcdOperation, EtcdWatch, WatchEvent } from './requests.ts'
import { compareByKey, type EtcdStore, findEntry, isSameResult, isSameVersion, readRange } from './store.ts'

export interface RevisionObserver {
  /** The index of the watch or read in the list of operations. */
  readonly number: number
  /** The first and the last revision that the watch or read describes. */
  readonly from: number
  readonly to: number
  /** Returns the contradiction, if any, between the observer and a transition from one revision to the next. */
  readonly compare: (before: EtcdStore, after: EtcdStore) => Contradiction | undefined
}

export interface Contradiction {
  readonly type: string
  readonly describe: () => string
}

export const findObservers = (ops: readonly EtcdOperation[]): readonly RevisionObserver[] => {
  // Reports from older etcd versions do not record whether a put created its key, so check that only if some event has
  // it.
  const marksCreation = ops.some(
    (op) => op.f === 'watch' && op.watch.batches.some(({ events }) => events.some((one) => one.isCreate)),
  )
  return ops.flatMap((op, number): RevisionObserver[] => {
    if (op.f === 'watch')
      return [
        {
          number,
          ...findCoveredRevisions(op.watch),
          compare: compareWatch(op.watch, marksCreation),
        },
      ]
    const seen = op.response?.results[0]
    if (op.f !== 'range' || op.revision === 0 || seen === undefined) return []
    const compare = (_: EtcdStore, after: EtcdStore): Contradiction | undefined => {
      const stored = readRange(after, op.range)
      const describe = () =>
        `${describeRequest(op)} returned ${describeResult(seen)}, but the store had ${describeResult(stored)}`
      return isSameResult(seen, stored) ? undefined : { type: 'wrong-past-read', describe }
    }
    return [{ number, from: op.revision, to: op.revision, compare }]
  })
}

/** The range of revisions in which a watch must have reported every change. */
export const findCoveredRevisions = ({ start, batches }: EtcdWatch): { from: number; to: number } => {
  const [first, ...rest] = batches.filter((one) => one.events.length > 0 || one.progress !== undefined)
  if (first === undefined) return { from: 1, to: 0 }
  const last = rest.at(-1) ?? first
  return {
    from: start || (first.events[0]?.revision ?? first.progress! + 1),
    to: last.progress ?? last.events.at(-1)!.revision,
  }
}

const isWatched = ({ key, isPrefix }: EtcdWatch, other: string): boolean =>
  isPrefix ? other.startsWith(key) : other === key

type Change = Pick<WatchEvent, 'key' | 'value'>

const findChanges = (before: EtcdStore, after: EtcdStore): readonly Change[] => [
  ...after.entries.filter(({ modRevision }) => modRevision === after.revision),
  ...before.entries
    .filter(({ key }) => findEntry(after, key) === undefined)
    .map(({ key }) => ({ key, value: undefined })),
]

const describeChanges = (changes: readonly Change[]): string =>
  changes
    .toSorted(compareByKey)
    .map(({ key, value }) => (value ? `put ${JSON.stringify(key)} = ${value}` : `delete ${JSON.stringify(key)}`))
    .join(', ') || 'nothing'

const compareWatch = (watch: EtcdWatch, marksCreation: boolean): RevisionObserver['compare'] => {
  const byRevision = new Map<number, WatchEvent[]>()
  for (const { events } of watch.batches) for (const event of events) appendTo(byRevision, event.revision, event)
  return (before, after) => {
    const events = byRevision.get(after.revision) ?? []
    const contradiction = (type: string, reported: string, actual: string): Contradiction => ({
      type,
      describe: () => `${describeWatch(watch)} reported ${reported} for revision ${after.revision}, but ${actual}`,
    })
    const changes = findChanges(before, after).filter(({ key }) => isWatched(watch, key))
    const [reported, made] = [describeChanges(events), describeChanges(changes)]
    if (reported !== made) {
      const more = events.length - changes.length
      const type = more < 0 ? 'missing' : more > 0 ? 'phantom' : 'altered'
      return contradiction(type, reported, `its changes to these keys were: ${made}`)
    }
    for (const { key, value, isCreate, previous } of events) {
      const old = findEntry(before, key)
      const actual = () => `the store had ${old ? describeVersion(old) : `no ${JSON.stringify(key)}`}`
      if (previous !== undefined && !isSameVersion(previous, old))
        return contradiction('altered', `the previous value ${describeVersion(previous)}`, actual())
      if (marksCreation && isCreate !== (value !== undefined && old === undefined))
        return contradiction('altered', isCreate ? 'a new key' : 'an existing key', actual())
    }
    return undefined
  }
}

/** Finds the first anomaly within a single watch, such as a duplicate or an out-of-order event. */
export const findWatchAnomaly = (watch: EtcdWatch): { type: string; summary: string } | undefined => {
  const found = (type: string, what: string) => ({
    type,
    summary: `${describeWatch(watch)} reported ${what}`,
  })
  const seen = new Set<string>()
  let [last, lastProgress] = [0, 0]
  for (const { events, progress } of watch.batches) {
    for (const [nth, event] of events.entries()) {
      const { key, revision } = event
      const what = `${describeChanges([event])} at revision ${revision}`
      if (!isWatched(watch, key)) return found('phantom', `${what}, which is another key`)
      if (revision < 2) return found('phantom', `${what}, but the first change is revision 2`)
      if (revision < watch.start) return found('before-start', what)
      if (seen.has(`${revision} ${key}`)) return found('duplicated', `${what} twice`)
      if (revision < last) return found('out-of-order', `${what} after revision ${last}`)
      if (revision <= lastProgress) return found('after-progress', `${what} after progress to ${lastProgress}`)
      if (revision === last && nth === 0) return found('split-transaction', `revision ${last} in two responses`)
      seen.add(`${revision} ${key}`)
      last = revision
    }
    if (progress === undefined) continue
    if (progress < Math.max(last, lastProgress))
      return found('out-of-order', `progress to ${progress} after revision ${Math.max(last, lastProgress)}`)
    lastProgress = progress
  }
  return undefined
}
