/**
 * A server for fencing tokens: each token is greater than all before it. A token is the time in ms, and in case the clock
 * goes back, the server keeps the last one on its disk. It has a bug:
 *
 *   npx schism hunt ./tokens.ts --faults dead-battery --keep findings
 */
import { defineSimulation } from 'schism'

// schism loads the faults and checkers that this file exports, here under the names `dead-battery` and `rising`.
export { deadBattery } from './dead-battery.ts'
export { rising } from './rising.ts'

export default defineSimulation({
  summary: 'a server for fencing tokens',
  sizes: { default: 1, allowed: [1] },
  // The data type `id` has one call, `generate`.
  claims: () => ({ id: { model: 'linearizable', says: 'tokens only rise' } }),
  program: (world) => ({
    receive({ src, body }) {
      const last = Number(world.storage.get('last') ?? 0)
      const value = Math.max(Math.floor(world.now()), last + 1)
      world.storage.put('last', value)
      const answer = () =>
        world.send(src, { type: 'generate_ok', in_reply_to: body.msg_id!, value })
      answer() // The bug. The fix: world.storage.sync(answer)
    },
  }),
})
