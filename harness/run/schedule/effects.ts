/** Evaluates the effects that a fault declares. */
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
