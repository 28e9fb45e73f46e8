/**
 * Finds watch events that differ from the write that caused them. If only one write set a key to a value, that value
 * identifies the write, so the event must have the write's revision and all its other values. Deletes are ignored: they
 * identify no write, and deleting an absent key changes nothing.
 */
import { type Attempt, type Events, nameOf, type WatchCall } from './events.ts'

export interface Altered {
  readonly call: WatchCall
  readonly write: Attempt
  /** Describes the event that the watch received, and how it differs from the write. */
  readonly why: string
}

export const findAltered = ({ watches, attempts }: Events): readonly Altered[] =>
  watches.flatMap((call) => {
    const reports = call.notices.flatMap(({ revision, changes = [] }) =>
      changes.filter(([, value]) => value !== null).map((one) => ({ revision, name: nameOf(one) })),
    )
    const reported = new Set(reports.map(({ revision, name }) => `${revision} ${name}`))
    return reports.flatMap(({ revision, name }): readonly Altered[] => {
      const [write, other] = attempts.get(name) ?? []
      if (write === undefined || other !== undefined) return []
      const got = `${name} at revision ${revision}`
      if ((write.revision ?? revision) !== revision)
        return [{ call, write, why: `${got}, but it was written at revision ${write.revision}` }]
      const lacking = write.changes.find(
        (one) => one[1] !== null && !reported.has(`${revision} ${nameOf(one)}`),
      )
      if (lacking === undefined) return []
      return [{ call, write, why: `${got} without ${nameOf(lacking)} of the same transaction` }]
    })
  })
