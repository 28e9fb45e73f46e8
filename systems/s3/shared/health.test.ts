import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'
import { afterEach, expect, test } from 'vitest'
import type { Cluster } from '../../../harness/index.ts'
import { createLoopbackContext, Loopback } from '../../../harness/testing/loopback.ts'
import { checkAgreement } from './health.ts'

const loopback = new Loopback()
afterEach(() => loopback.stop())

/** Starts one node for each of these copies of an object, and checks whether they agree. */
const checkCopies = async (...copies: readonly { content: string }[]): Promise<void> => {
  const nodes = copies.map(async (copy, at) => {
    const server = createServer(async (request, response) => {
      const isWrite = request.method === 'PUT'
      if (isWrite) copy.content = await text(request)
      response.writeHead(200, { etag: '1' }).end(isWrite ? '' : copy.content)
    })
    return { ...createLoopbackContext(await loopback.listen(server)).node, name: `m${at + 1}` }
  })
  const cluster = { nodes: await Promise.all(nodes) } as unknown as Cluster
  await checkAgreement(cluster, { port: 0, bucket: 'schism' }, new AbortController().signal)
}

test('a store is ready only if each node reads the writes of the others', async () => {
  const shared = { content: '' }
  await checkCopies(shared, shared, shared)
  await expect(checkCopies(shared, shared, { content: 'm3' })).rejects.toThrow(
    'm3: does not return the object that m1 wrote',
  )
})
