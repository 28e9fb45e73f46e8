/**
 * The step of `migrations.ts` for histories. It has a file of its own, because `schism/check` bundles it for browsers.
 * A history has no header for a version: an injection without `effects` has the earlier shape.
 */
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
  const { ms, force, request, keeps, losesUnsynced } = Object(planned)
  const mayFail = losesUnsynced ? 'possible' : undefined
  return omitUndefined({
    powerFailure: fault !== 'syscall:crash' ? undefined : keeps ? 'certain' : mayFail,
    clockShiftMs: fault.startsWith('clock') ? Number(ms) || 0 : undefined,
    isForced: force === true || undefined,
    atRequest: request ? String(request) : undefined,
    ...EFFECTS_BY_NAME.get(fault),
  })
}

/** Adds its effects to the event that injects a fault, if it lacks them. Returns any other event unchanged. */
export const upgradeEvent = <E extends { process: unknown; f: string; value?: unknown }>(event: E): E => {
  if (event.process !== 'nemesis') return event
  const record = Object(event.value)
  if (record.phase !== 'inject' || 'effects' in record) return event
  return { ...event, value: { ...record, effects: inferEffects(event.f, record.planned) } }
}
