import { expect, test } from 'vitest'
import type { Agent } from './agent.ts'
import { explainRefusedConnection, listListeners } from './listeners.ts'

test.each([
  [[], undefined],
  [['0.0.0.0:3000'], undefined],
  [['127.0.0.1:3000', '*:3000'], undefined],
  [['[::1]:3000'], { reason: 'it listens only on 127.0.0.1:3000', mistake: 'listens-on-localhost' }],
  [['*:8080', '0.0.0.0:80', '[::]:80'], { reason: 'it listens on ports 80, 8080, not on 3000', mistake: 'wrong-port' }],
])('with the sockets %j, a refusal on port 3000 means %j', async (addresses, why) => {
  const lines = ['127.0.0.11:41234', ...addresses].map((one) => `LISTEN 0 511 ${one} *:*\n`)
  const agent = { runIn: async () => lines.join('') } as unknown as Agent
  expect(explainRefusedConnection(await listListeners(agent, 1), 3000)).toEqual(why)
})
