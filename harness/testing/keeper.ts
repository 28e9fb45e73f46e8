/** For tests: a minimal program that uses storage, messages, the clock and the log. */
import type { StartProgram } from '../plugin/program.ts'
import type { System } from '../plugin/system.ts'

/** `put` stores a value, `save` also syncs it before replying, `get` returns it, and `fall` throws. */
const keeper: StartProgram = (world) => {
  world.log('begins')
  return {
    receive: ({ src, body }) => {
      const answer = (): void => {
        const value = world.storage.get('value') ?? null
        world.send(src, { type: 'ok', in_reply_to: body.msg_id!, value, now: world.now() })
      }
      if (body.type === 'fall') throw new Error('fell')
      if (body.type !== 'get') world.storage.put('value', body.value!)
      if (body.type === 'save') world.storage.sync(answer)
      else answer()
    },
  }
}

export default { program: () => keeper } satisfies Pick<System, 'program'>
