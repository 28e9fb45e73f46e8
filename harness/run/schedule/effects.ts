/** Evaluates the effects that a fault declares. */
import { isDeepStrictEqual } from 'node:util'
import { z } from 'zod'
import type { FaultEffects } from '../../../checkers/shared/fault-effects.ts'
import type { Json } from '../../../checkers/shared/fault-events.ts'
import { inferEffects } from '../../../checkers/shared/implied-effects.ts'
import { omitUndefined } from '../../../results/defined.ts'
import { UsageError } from '../../base/errors.ts'
import type { Fault } from '../../plugin/fault.ts'

/** The effects of one episode. For the effects that any plan of a fault may have, look at its `effects`. */
export const findEffects = ({ effects, onlyDelays }: Fault, plan: Json): FaultEffects => {
  const declared = Object.entries({ ...effects, ...(onlyDelays && { onlyDelays }) })
  return omitUndefined(
    Object.fromEntries(declared.map(([name, one]) => [name, typeof one === 'function' ? one(plan) : one])),
  )
}

const flag = z.literal(true)

/** The effects that a history must record: those that the fault declares, unless a reader would infer the same. */
export const findRecordedEffects = (name: string, fault: Fault, plan: Json): FaultEffects | undefined => {
  if (fault.effects === undefined && !fault.onlyDelays) return undefined
  const effects = findEffects(fault, plan)
  return isDeepStrictEqual(effects, inferEffects(name, plan)) ? undefined : effects
}

const effectsSchema = z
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
    isCommand: flag,
  } satisfies { [E in keyof FaultEffects]-?: z.ZodType<FaultEffects[E]> })
  .partial()

/**
 * Users' files are loaded without a type check, and a misspelt effect would silently change verdicts.
 * @throws UsageError
 */
export const checkEffects = (name: string, fault: Fault, plan: Json): void => {
  if ('effect' in fault) throw new UsageError(`fault ${name}: unknown member "effect"; did you mean "effects"?`)
  const [issue] = effectsSchema.safeParse(findEffects(fault, plan)).error?.issues ?? []
  if (issue === undefined) return
  const known = Object.keys(effectsSchema.shape).filter((one) => one !== 'onlyDelays' && one !== 'isCommand')
  const expected = issue.path.length === 0 ? `; expected an object with some of ${known.join(', ')}` : ''
  throw new UsageError(`fault ${name}: ${['effects', ...issue.path].join('.')}: ${issue.message}${expected}`)
}
