/**
 * Finds anomalies within one call of a watch: events that are out of order, duplicated or too early, and wrong progress
 * notices.
 */
import type { ResourceMeter } from '../../shared/limits.ts'
import { formatChange, type WatchCall } from './events.ts'

export type OrderAnomaly =
  'before-start' | 'out-of-order' | 'duplicated' | 'split-transaction' | 'after-progress' | 'nonmonotonic-progress'

/** An event or a progress notice that violates the order of the stream. */
export interface MisplacedNotice {
  readonly type: OrderAnomaly
  readonly call: WatchCall
  readonly revision: number
  /**
   * The revision that `revision` conflicts with. It belongs to an earlier event or notice, or is the call's start
   * revision.
   */
  readonly other: number
}

export const findMisplacedNotices = (call: WatchCall, meter: ResourceMeter): readonly MisplacedNotice[] => {
  const found: MisplacedNotice[] = []
  const reported = new Map<number, Set<string>>()
  let newest = Number.NEGATIVE_INFINITY
  let progress = Number.NEGATIVE_INFINITY
  // `earlier` is the revision that previous calls of this watch reached. It is unset if they reported nothing, because
  // the server may then still be behind the requested revision.
  const earlier = call.from > call.first ? call.from - 1 : Number.NEGATIVE_INFINITY
  for (const { revision, changes } of call.notices) {
    meter.step()
    const add = (type: OrderAnomaly, other: number): void => {
      found.push({ type, call, revision, other })
    }
    if (changes === undefined) {
      const reached = Math.max(earlier, progress, newest)
      if (revision < reached) add('nonmonotonic-progress', reached)
      progress = Math.max(progress, revision)
      continue
    }
    if (revision < call.first) add('before-start', call.first)
    else if (revision < call.from) add('out-of-order', call.from)
    else if (revision < newest) add('out-of-order', newest)
    if (revision <= progress) add('after-progress', progress)
    const names = changes.map(formatChange)
    if (new Set(names).size < names.length) add('duplicated', revision)
    const before = reported.get(revision)
    if (before === undefined) reported.set(revision, new Set(names))
    else {
      add(names.some((name) => before.has(name)) ? 'duplicated' : 'split-transaction', revision)
      for (const name of names) before.add(name)
    }
    newest = Math.max(newest, revision)
  }
  return found
}
