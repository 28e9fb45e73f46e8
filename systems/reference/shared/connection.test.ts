import { expect, test } from 'vitest'
import { AtMostOnce } from './connection.ts'
import { TestWorld } from './testing/test-world.ts'

// Regression: the client was told that its message was refused, but the node then delivered a duplicate of it.
test('a duplicate of a request that a joining node refused is not executed after the node has joined', () => {
  const world = new TestWorld('n1')
  const atMostOnce = new AtMostOnce(world, 'run')
  const request = { src: 'c1', dest: 'n1', body: { type: 'add', run: 'run', msg_id: 1 } }
  expect(atMostOnce.admits(request, false)).toBe(false)
  expect(world.sent).toMatchObject([['c1', { type: 'error', in_reply_to: 1 }]])
  expect(atMostOnce.admits(request, true)).toBe(false)
  expect(atMostOnce.admits({ ...request, body: { ...request.body, msg_id: 2 } }, true)).toBe(true)
})
