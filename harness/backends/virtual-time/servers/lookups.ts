/** Records the lookups of names, and lets faults act on them (`supervisor/network/lookups.c`). */
import { type Clock, milliseconds } from '../../../base/clock.ts'
import type { Lookup, LookupFate, Lookups } from '../../../plugin/capabilities/lookups.ts'
import type { World } from '../environment.ts'

/** In the order of `supervisor/network/network.h`. */
const FATES: readonly LookupFate[] = ['fail', 'hold']

/** @param names the jails in the order of their indexes */
export const createLookups = (
  { supervisor, clock, record }: Pick<World, 'supervisor' | 'record'> & { readonly clock: Clock },
  names: readonly string[],
): Lookups => {
  const waiting = new Map<number, (lookup: Lookup) => void>()
  supervisor.listen('lookup_hit', ({ fate, node, name }, time) => {
    record?.({ type: 'trap' }, time)
    clock.after(time - clock.now(), () => waiting.get(fate)?.({ from: names[node]!, name }))
  })
  if (record !== undefined) {
    supervisor.send('record_lookups', {})
    supervisor.listen('lookup', ({ node, name }, time) => record({ type: 'lookup', from: names[node]!, name }, time))
  }
  const set = (fate: LookupFate, from: readonly string[], name = ''): void =>
    supervisor.send('disturb_lookups', {
      fate: FATES.indexOf(fate),
      from: Buffer.from(from.map((one) => names.indexOf(one))),
      name,
    })
  return {
    async disturb(fate, { from, name }, waitMs) {
      set(fate, from, name)
      const { promise, resolve } = Promise.withResolvers<Lookup | undefined>()
      const cancel = clock.after(milliseconds(waitMs), () => resolve(undefined))
      waiting.set(FATES.indexOf(fate), resolve)
      const hit = await promise
      cancel()
      if (hit === undefined) set(fate, [])
      return hit
    },
    release: async (fate) => set(fate, []),
  }
}
