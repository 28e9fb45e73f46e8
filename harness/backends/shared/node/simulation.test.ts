import { expect, test } from 'vitest'
import { loadCatalog } from '../../../base/catalog.ts'
import { planRun } from '../../../run/plan.ts'
import { simulateRun } from '../../../testing/trials.ts'
import { type ErrorName, refusal } from './message-errors.ts'
import { defineSimulation } from './simulation.ts'

/** A register on one node. It refuses a wrong compare-and-set, and every third right one with `spurious`. */
const defineRegister = (spurious: ErrorName | undefined) =>
  defineSimulation({
    summary: 'registers on one node',
    sizes: { default: 1, allowed: [1] },
    claims: () => ({ register: { model: 'linearizable', says: 'there is one copy' } }),
    program({ send }) {
      const values = new Map<unknown, unknown>()
      let matches = 0
      return {
        receive(message) {
          const { type, key, value, msg_id } = message.body
          const current = values.get(key) ?? null
          const [from, to] = type === 'cas' ? (value as unknown[]) : [current, type === 'read' ? current : value]
          const isSpurious = type === 'cas' && from === current && ++matches % 3 === 0
          const error = from !== current ? 'precondition-failed' : isSpurious ? spurious : undefined
          if (error !== undefined) return send(message.src, refusal(message, error, 'no'))
          values.set(key, to)
          send(message.src, { type: `${type}_ok`, in_reply_to: msg_id!, ...(type === 'read' && { value: current }) })
        },
      }
    },
  })

const builtIn = await loadCatalog()

test.each<[ErrorName | undefined, string]>([
  ['precondition-failed', 'violation'],
  ['temporarily-unavailable', 'valid'],
  [undefined, 'valid'],
])('a register that refuses right compare-and-sets with the error %s gets the outcome %s', async (error, outcome) => {
  const entry = {
    ...builtIn.systems.get('raft')!,
    ...defineRegister(error),
    primaries: undefined,
    membership: undefined,
  }
  const catalog = { ...builtIn, systems: new Map([['one', entry]]) } as unknown as typeof builtIn
  const request = { system: 'one', workload: 'register', backend: 'sim', seed: 1, timeLimitS: 4, rate: 50 } as const
  const { verdict } = await simulateRun(planRun({ ...request, options: {} }, catalog), catalog)
  expect(verdict.outcome).toBe(outcome)
})
