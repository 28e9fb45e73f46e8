/** The plan of an episode as the executed schedule keeps it. */
import { isRecord } from '../../../checkers/core/js-values.ts'
import type { Json } from '../../../checkers/shared/fault-events.ts'
import type { Fault, Injection } from '../../plugin/fault.ts'

/**
 * Adds the choices made at injection, such as the target nodes, to a plan. Returns the original plan if the result
 * would be invalid.
 */
export const resolvePlan = (plan: Json, { targets, done }: Injection, fault: Fault): Json => {
  if (!isRecord(plan)) return plan
  const known = { ...(targets.length > 0 ? { targets } : {}), ...(isRecord(done) ? done : {}) }
  const filled = Object.fromEntries(
    Object.entries(plan).map(([field, value]) => [field, known[field as keyof typeof known] ?? value]),
  )
  const parsed = fault.schema.safeParse(filled)
  return parsed.success ? parsed.data : plan
}
