/**
 * The `register` workload for Maelstrom programs. Unlike Maelstrom, it also checks that a compare-and-set fails only if
 * the value differs.
 */
import { z } from 'zod'
import { errorCodes, Refused, type RegisterCall } from '../../harness/index.ts'
import { readKeys } from '../../harness/run/generators/index.ts'
import register, { registerOptions } from '../register.ts'
import { listReadCalls } from '../shared/keys.ts'
import { promiseLevelsByWorkload } from '../shared/promise-table.ts'
import {
  createMaelstromClaim,
  DefiniteErrorReply,
  defineProgramClient,
  defineProgramWorkload,
  requiredValueSchema,
} from './shared.ts'

const readReply = z.object({ value: requiredValueSchema })

export default defineProgramWorkload({
  summary: register.summary,
  safe: ['read'],
  promises: promiseLevelsByWorkload.registers,
  options: registerOptions,
  plan: (context) => ({ ...register.plan(context), checkpoint: (keys) => ({ calls: readKeys(listReadCalls(keys)) }) }),
  claim: createMaelstromClaim('linearizable', 'a linearizable key-value store'),
  open: defineProgramClient<RegisterCall>(() => async ({ f, key, value }, ask) => {
    try {
      if (f === 'read') return (await ask({ type: f, key }, readReply)).value
      await ask(f === 'write' ? { type: f, key, value } : { type: f, key, from: value[0], to: value[1] })
      return value
    } catch (error) {
      const code = error instanceof DefiniteErrorReply ? error.code : undefined
      const isMissing = code === errorCodes['key-does-not-exist'].code
      if (f === 'read' && isMissing) return null
      if (f === 'cas' && (isMissing || code === errorCodes['precondition-failed'].code)) throw new Refused(value)
      throw error
    }
  }),
})
