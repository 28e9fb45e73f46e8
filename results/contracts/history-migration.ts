/**
 * The step of `migrations.ts` for histories, in a file of its own because `schism/check` bundles it for browsers.
 *
 * The first release stored no `effects`: they followed from the name and the plan of a fault. A file still omits them
 * wherever they follow in that way, because a replay must give the recorded history byte for byte. So this table never
 * changes. The effects of a new or changed fault differ from it, and are stored.
 */
import { fieldsOf, isRecord } from '../../checkers/core/js-values.ts'
import type { FaultEffects } from '../../checkers/shared/fault-effects.ts'
import { omitUndefined } from '../defined.ts'

const EFFECTS_BY_NAME = new Map<string, FaultEffects>([
  ['disk-error', { diskError: 'broken' }],
  ['disk-full', { diskError: 'full' }],
  ['disk-slow', { slows: 'disk', failsNoCall: true }],
  ['lose-unsynced', { powerFailure: 'certain', failsNoCall: true }],
  ['pause', { freezes: true }],
  ['request:delay', { onlyDelays: true }],
  ['request:delay-answer', { onlyDelays: true }],
  ['slow', { slows: 'links' }],
  ['syscall:crash', { failsNoCall: true, atSystemCall: true }],
  ['syscall:error', { atSystemCall: true }],
  ['syscall:hold', { atSystemCall: true, onlyDelays: true }],
])

const inferEffects = (fault: string, planned: unknown): FaultEffects => {
  const { ms, force, request, keeps, losesUnsynced } = fieldsOf(planned)
  const mayFail = losesUnsynced ? 'possible' : undefined
  return omitUndefined({
    powerFailure: fault !== 'syscall:crash' ? undefined : keeps ? 'certain' : mayFail,
    clockShiftMs: fault.startsWith('clock') ? Number(ms) || 0 : undefined,
    isForced: force === true || undefined,
    atRequest: request ? String(request) : undefined,
    ...EFFECTS_BY_NAME.get(fault),
  })
}

type Event = { readonly process: unknown; readonly f: string; readonly value?: unknown }

const findInjection = ({ process, value }: Event) =>
  process === 'nemesis' && isRecord(value) && value.phase === 'inject' ? value : undefined

/** Adds its effects to the event that injects a fault, if it lacks them. Returns any other event unchanged. */
export const upgradeEvent = <E extends Event>(event: E): E => {
  const record = findInjection(event)
  if (record === undefined || 'effects' in record) return event
  return { ...event, value: { ...record, effects: inferEffects(event.f, record.planned) } }
}

/** Omits the effects that `upgradeEvent` would add again. */
export const toStoredEvent = <E extends Event>(event: E): E => {
  const record = findInjection(event)
  if (record === undefined || !isRecord(record.effects)) return event
  const { effects: _, ...value } = record
  const describe = (one: object): string => JSON.stringify(Object.entries(one).toSorted())
  return describe(record.effects) === describe(inferEffects(event.f, record.planned)) ? { ...event, value } : event
}
