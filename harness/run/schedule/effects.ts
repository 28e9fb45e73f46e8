/** Evaluates the effects that a fault declares. */
import { z } from 'zod'
import type { FaultEffects } from '../../../checkers/shared/fault-effects.ts'
import type { Json } from '../../../checkers/shared/fault-events.ts'
import { omitUndefined } from '../../../results/defined.ts'
import type { Fault } from '../../plugin/fault.ts'

/** The effects of one episode. For the effects that any plan of a fault may have, look at its `effects`. */
export const findEffects = ({ effects, onlyDelays }: Fault, plan: Json): FaultEffects => {
  const declared = Object.entries({ ...effects, onlyDelays })
  return omitUndefined(
    Object.fromEntries(declared.map(([name, one]) => [name, typeof one === 'function' ? one(plan) : one])),
  )
}

const flag = z.literal(true)

/** Users' files are loaded without a type check, and a misspelt effect would silently change verdicts. */
export const effectsSchema = z
  .strictObject({
    powerFailure: z.enum(['certain', 'possible']),
    clockShiftMs: z.number(),
    diskError: z.enum(['full', 'broken']),
    failsNoCall: flag,
    slows: z.enum(['links', 'disk']),
    freezes: flag,
    onlyDelays: flag,
    isForced: flag,
    atRequest: z.string(),
    atSystemCall: flag,
  } satisfies { [E in keyof FaultEffects]-?: z.ZodType<FaultEffects[E]> })
  .partial()
