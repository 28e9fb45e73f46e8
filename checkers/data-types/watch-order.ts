/**
 * Checks that a client is notified of a change before it can read the new value (Hunt et al., "ZooKeeper: Wait-free
 * coordination for Internet-scale systems", 2010, section 2.3). Caches rely on this. Every read sets a one-time watch,
 * and records how many notifications for its key the session had received when the answer arrived.
 *
 * `late-notification`: two successive reads of a key in one session returned different values, with no notification
 * between them. O(n).
 */

import type { CheckerPlugin } from '../core/checker.ts'
import type { Key } from '../core/history/history.ts'
import { type Rule, situationFromStat, withRules } from '../core/rule.ts'
import { defineRuleChecker, type KeyOperation } from '../shared/rules.ts'

export interface WatchedRead {
  readonly value: number | null
  /** Identifies the client's session. A new value means that the client has lost its watches. */
  readonly session: number | string
  readonly notifications: number
}

export type WatchedRegisterCall =
  | { readonly f: 'write'; readonly key?: Key; readonly value: number }
  /** Invoked with null. Reads the register, and sets a one-time watch on it. */
  | { readonly f: 'read'; readonly key?: Key; readonly value: WatchedRead | null }

const rule: Rule = {
  name: 'late-notification',
  says: 'a watch fires before its client can read the new value',
  broken: 'let a client read a new value before its watch had fired',
  source: 'Hunt et al. 2010',
  situation: situationFromStat('changes', 'a read of a new value by a client that had set a watch'),
  isMain: true,
}

export const watchOrderChecker = withRules(
  [rule],
  defineRuleChecker<WatchedRegisterCall>(
    'watch-order',
    {
      write: ['any value', () => true],
      read: ['{value, session, notifications}', ({ notifications }) => Number.isInteger(notifications)],
    },
    ({ reads, report, name, count }) => {
      const last = new Map<number, KeyOperation<WatchedRead>>()
      for (const read of reads) {
        const before = last.get(read.process)
        last.set(read.process, read)
        if (before === undefined || before.value.session !== read.value.session) continue
        const [old, fresh] = [before, read].map(({ value }) => JSON.stringify(value.value))
        count('changes', old !== fresh)
        if (old !== fresh && read.value.notifications <= before.value.notifications)
          report(
            'late-notification',
            `${name(before)} returned ${old} and set a watch; ${name(read)} returned ${fresh} before the watch had fired`,
            before,
            read,
          )
      }
      return undefined
    },
  ),
)

export default {
  summary: 'a watch fires before its client can read the new value',
  check: watchOrderChecker,
} satisfies CheckerPlugin
