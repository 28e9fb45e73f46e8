/** Serves Bull Board, a BullMQ dashboard, read-only for the queues of all active sessions. */

import type { RequestListener } from 'node:http'
import { createBullBoard } from '@bull-board/api'
import { BullMQAdapter } from '@bull-board/api/bullMQAdapter'
import { ExpressAdapter } from '@bull-board/express'
import { backends } from '../../backends/index.ts'
import { succeeds } from '../../base/promises.ts'
import { reportOnce } from '../../executor/queue/entries.ts'
import { nameQueue } from '../../executor/queue/protocol.ts'
import { connect, openQueue, openSessionRegistry } from '../../executor/queue/redis.ts'
import { readSigner } from '../../executor/queue/signer.ts'

const PATH = '/queue'

/** Blocks the web font that the dashboard loads, because no request may leave this machine. */
const POLICY =
  "default-src 'self' data:; style-src 'self' 'unsafe-inline'; script-src 'self' 'unsafe-inline'; frame-ancestors 'none'"

/** @throws UsageError, EnvironmentError if there is no Redis at the address */
export const openDashboard = async (address: string, warn: (line: string) => void) => {
  const signer = readSigner()
  const redis = await connect(address)
  const channel = { redis, signer, report: reportOnce(warn) }
  const serverAdapter = new ExpressAdapter().setBasePath(PATH)
  const { addQueue, removeQueue } = createBullBoard({
    queues: [],
    serverAdapter,
    options: { uiConfig: { boardTitle: 'schism' } },
  })
  const shown = new Map<string, ReturnType<typeof openQueue>>()
  const followSessions = async (): Promise<void> => {
    const sessions = (await openSessionRegistry(channel).list()).filter(
      ({ state }) => state !== 'ended',
    )
    const current = new Set<string>()
    for (const { id, title, backends: names } of sessions)
      for (const backend of names) {
        const name = nameQueue(id, backend)
        current.add(name)
        if (shown.has(name)) continue
        shown.set(name, openQueue(redis, id, backend))
        const displayName = `${title}: ${backends[backend].label}`
        addQueue(new BullMQAdapter(shown.get(name)!, { readOnlyMode: true, displayName }))
      }
    for (const [name, queue] of shown)
      if (!current.has(name)) {
        shown.delete(name)
        removeQueue(name)
        await queue.close()
      }
  }
  const answer: RequestListener = async (request, response) => {
    await succeeds(followSessions())
    request.url = `/${request.url!.slice(PATH.length).replace(/^\//, '')}`
    response.setHeader('Content-Security-Policy', POLICY)
    serverAdapter.getRouter()(request, response)
  }
  return { answer, close: () => redis.disconnect() }
}
