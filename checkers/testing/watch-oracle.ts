/**
 * A brute-force test oracle for the watch checker, written straight from etcd's guarantees (etcd.io,
 * learning/api_guarantees).
 */
import type { History, Operation } from '../core/history/history.ts'
import type { KeyChange } from '../data-types/watch/events.ts'

interface Call {
  readonly operation: Operation
  readonly from: number
  readonly start: number
  readonly opens: boolean
  readonly notices: readonly (readonly [revision: number, changes?: readonly KeyChange[]])[]
}

const isSame = ([key, value]: KeyChange, other: KeyChange): boolean => key === other[0] && value === other[1]

const getResult = <T>({ completion }: Operation): T => completion!.value as T

const listReports = ({ notices }: Call) =>
  notices.flatMap(([revision, changes], at) => (changes === undefined ? [] : [{ revision, changes, at }]))

const findLastRevision = ({ from, notices }: Call): number =>
  Math.max(from - 1, ...notices.map(([revision]) => revision))

/**
 * Returns the types of all violations. Assumes a history without faults, and gives a watch no grace period for the last
 * changes.
 */
export const findWatchViolations = (history: History): ReadonlySet<string> => {
  const all = [...history.operations()]
  const successful = all.filter(({ outcome }) => outcome === 'ok')
  const writes = successful
    .filter(({ invoke }) => invoke.f === 'write')
    .map((operation) => ({
      operation,
      ...getResult<{ revision: number; changes: readonly KeyChange[] }>(operation),
    }))
  const calls = successful
    .filter(({ invoke }) => invoke.f === 'watch')
    .map((operation): Call => {
      const opens = (operation.invoke.value as { from?: number }).from !== undefined
      return { operation, opens, ...getResult<Pick<Call, 'from' | 'start' | 'notices'>>(operation) }
    })
  const facts = [...writes, ...calls.flatMap(listReports)].flatMap(({ revision, changes }) =>
    changes.map((change) => ({ revision, change })),
  )
  const found = new Set<string>()
  const find = (type: string, isFound: boolean): void => void (isFound && found.add(type))
  for (const call of calls) {
    for (const type of findOrderViolations(call)) found.add(type)
    const { from, operation } = call
    const reached = from > call.start ? [from - 1] : []
    for (const [revision, changes] of call.notices) {
      find('nonmonotonic-progress', changes === undefined && reached.some((one) => one > revision))
      reached.push(revision)
    }
    const has = (revision: number, change: KeyChange): boolean =>
      listReports(call).some((one) => one.revision === revision && one.changes.some((other) => isSame(other, change)))
    find(
      'missing',
      facts.some(
        ({ revision, change }) => from <= revision && revision <= findLastRevision(call) && !has(revision, change),
      ),
    )
    const isWritten = (change: KeyChange): boolean =>
      all.some(
        ({ invoke, outcome }) =>
          invoke.f === 'write' &&
          outcome !== 'fail' &&
          invoke.index < operation.completion!.index &&
          (invoke.value as { changes: readonly KeyChange[] }).changes.some((one) => isSame(one, change)),
      )
    for (const { revision, changes } of listReports(call)) {
      find('phantom', !changes.every(isWritten))
      for (const read of successful.filter(({ invoke }) => invoke.f === 'read'))
        find('unreadable', operation.completion!.index < read.invoke.index && getResult<number>(read) < revision)
    }
    find('altered', isAltered(call, all, has))
    // The remaining check applies only to the last call of a watch.
    const own = calls.filter((one) => one.operation.invoke.process === operation.invoke.process)
    const index = own.indexOf(call)
    if (call.opens || index === 0 || own[index + 1]?.opens === false) continue
    find(
      'undelivered',
      writes.some(
        ({ revision, operation: write }) =>
          write.completion!.index < operation.completion!.index && revision > findLastRevision(call),
      ),
    )
  }
  return found
}

/**
 * Whether a uniquely written value is reported at the wrong revision, or without the other values of the same write.
 */
const isAltered = (
  call: Call,
  all: readonly Operation[],
  has: (revision: number, change: KeyChange) => boolean,
): boolean => {
  const writes = all.filter(({ invoke, outcome }) => invoke.f === 'write' && outcome !== 'fail')
  const listPuts = ({ invoke }: Operation) =>
    (invoke.value as { changes: readonly KeyChange[] }).changes.filter(([, value]) => value !== null)
  const isUnique = (put: KeyChange) => writes.flatMap(listPuts).filter((one) => isSame(one, put)).length === 1
  return writes.some((write) =>
    call.notices.some(
      ([revision]) =>
        listPuts(write).some((put) => isUnique(put) && has(revision, put)) &&
        (!listPuts(write).every((put) => has(revision, put)) ||
          (write.outcome === 'ok' && getResult<{ revision: number }>(write).revision !== revision)),
    ),
  )
}

/** The ordering, duplication and atomicity violations among the notifications of one call. */
const findOrderViolations = (call: Call): readonly string[] =>
  listReports(call).flatMap(({ revision, changes, at }) => {
    const before = listReports(call).filter((one) => one.at < at)
    const parts = before.filter((one) => one.revision === revision)
    const repeats = parts.some((part) => part.changes.some((change) => changes.some((other) => isSame(change, other))))
    const isEarly = revision < call.from
    const isBookmarked = call.notices.slice(0, at).some(([upTo, some]) => some === undefined && revision <= upTo)
    return [
      ...(isEarly ? [revision < call.start ? 'before-start' : 'out-of-order'] : []),
      ...(!isEarly && before.some((one) => one.revision > revision) ? ['out-of-order'] : []),
      ...(parts.length > 0 ? [repeats ? 'duplicated' : 'split-transaction'] : []),
      ...(isBookmarked ? ['after-progress'] : []),
    ]
  })
