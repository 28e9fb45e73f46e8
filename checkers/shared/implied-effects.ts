/**
 * The migration of histories, which have no version. It is here because programs give events directly to checkers.
 *
 * The first release stored no `effects`: they followed from the name and the plan of a fault. A history still omits
 * them wherever they follow in that way, because a replay must give the recorded history byte for byte. So this table
 * never changes. The effects of a new or changed fault differ from it, and are stored.
 */
import { fieldsOf } from '../core/js-values.ts'
import type { FaultEffects } from './fault-effects.ts'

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

export const inferEffects = (fault: string, planned: unknown): FaultEffects => {
  const { ms, force, request, keeps, losesUnsynced } = fieldsOf(planned)
  const cutsPower = fault === 'syscall:crash' && Boolean(keeps || losesUnsynced)
  return {
    ...(cutsPower && { powerFailure: keeps ? 'certain' : 'possible' }),
    ...(fault.startsWith('clock') && { clockShiftMs: Number(ms) || 0 }),
    ...(force === true && { isForced: true }),
    ...(Boolean(request) && { atRequest: String(request) }),
    ...EFFECTS_BY_NAME.get(fault),
  }
}
