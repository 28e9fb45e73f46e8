/**
 * The visits of a test often begin with the same steps. The first visit whose reads see such a step searches it. The
 * others add only what is new, at the second level: other rivals, and other requests behind it.
 */
import { CLIENTS } from '../../plugin/capabilities/traffic.ts'
import type { RecordedOperation, RecordedRequest, Recording } from '../../plugin/recording.ts'
import type { CallSet } from './call-sets.ts'

export const listRequestsOf = (step: RecordedOperation, events: Recording['events']): readonly RecordedRequest[] =>
  events.flatMap((one) => (one.type === 'request' && one.at >= step.at && one.at <= step.endS ? one : []))

const nameRequests = (requests: readonly RecordedRequest[]): readonly string[] =>
  [...new Set(requests.map(({ to, words, name = words }) => `${to} ${name}`))].toSorted()

export class SharedSteps {
  /** For each kind of step, the sample that searches it and the rivals that it has met. */
  private readonly owners = new Map<string, { readonly nth: number; readonly rivals: Set<string> }>()

  /** @param isSeen whether the reads of this sample see the effect of a step */
  divide(sets: readonly CallSet[], { events }: Recording, nth: number, isSeen: (f: string) => boolean): CallSet[] {
    // Two steps of GraphQL have the same route, and two steps with the same name may do different things.
    const nameKind = (step: RecordedOperation): string =>
      JSON.stringify([step.f, nameRequests(listRequestsOf(step, events).filter(({ from }) => from === CLIENTS))])
    return sets.flatMap((set) => {
      const kind = nameKind(set.call)
      const own = { nth, rivals: new Set<string>() }
      const owner = this.owners.get(kind) ?? own
      if (isSeen(set.call.f)) this.owners.set(kind, owner)
      const [rivals = [], followers = []] = [set.rivals, set.followers ?? []].map((all) =>
        all.filter(({ call }) => owner.nth === nth || !owner.rivals.has(nameKind(call))),
      )
      for (const { call } of [...rivals, ...followers]) owner.rivals.add(nameKind(call))
      const code = JSON.stringify([kind, set.rank, nameRequests(listRequestsOf(set.call, events))])
      const named = { ...set, rivals, followers, scope: `${owner.nth} ${set.call.f} ${set.rank}`, code }
      if (owner.nth === nth) return named
      return rivals.length + followers.length > 0 ? { ...named, rank: set.rank + 1 } : []
    })
  }
}
