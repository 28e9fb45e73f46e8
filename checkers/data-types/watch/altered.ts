/**
 * Finds watch events that differ from the write that caused them. If only one write set a key to a value, that value
 * identifies the write, so the event must have the write's revision and all its other values. Deletes are ignored: they
 * identify no write, and deleting an absent key changes nothing.
 */
import { formatChange, type WatchCall, type WatchHistory, type WriteAttempt } from './events.ts'

export interface AlteredEvent {
  readonly call: WatchCall
  readonly write: WriteAttempt
  /** Describes the event that the watch received, and how it differs from the write. */
  readonly why: string
}

export const findAlteredEvents = ({ watches, attempts }: WatchHistory): readonly AlteredEvent[] =>
  watches.flatMap((call) => {
    const reports = call.notices.flatMap(({ revision, changes = [] }) =>
      changes.filter(([, value]) => value !== null).map((one) => ({ revision, name: formatChange(one) })),
    )
    const reported = new Set(reports.map(({ revision, name }) => `${revision} ${name}`))
    return reports.flatMap(({ revision, name }): readonly AlteredEvent[] => {
      const [write, other] = attempts.get(name) ?? []
      if (write === undefined || other !== undefined) return []
      const got = `${name} at revision ${revision}`
      if ((write.revision ?? revision) !== revision)
        return [{ call, write, why: `${got}, but it was written at revision ${write.revision}` }]
      const lacking = write.changes.find((one) => one[1] !== null && !reported.has(`${revision} ${formatChange(one)}`))
      if (lacking === undefined) return []
      return [{ call, write, why: `${got} without ${formatChange(lacking)} of the same transaction` }]
    })
  })
