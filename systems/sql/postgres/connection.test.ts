import { createServer } from 'node:net'
import { afterAll, expect, test } from 'vitest'
import { createLoopbackContext, Loopback } from '../../../harness/testing/loopback.ts'
import { Connection } from './connection.ts'

const loopback = new Loopback()
afterAll(() => loopback.stop())

test('a response that makes the parser throw breaks only the connection', async () => {
  const unknownAuthentication = Buffer.from('520000000800000063', 'hex')
  const port = await loopback.listen(
    createServer((socket) => socket.once('data', () => socket.write(unknownAuthentication))),
  )
  await expect(Connection.open(createLoopbackContext(port).node)).rejects.toThrow("cannot read the server's answer")
})
