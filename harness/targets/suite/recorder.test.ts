import { once } from 'node:events'
import { createServer, request } from 'node:http'
import { type AddressInfo, connect, createServer as createTcpServer, type Server } from 'node:net'
import { buffer, text } from 'node:stream/consumers'
import { gzipSync } from 'node:zlib'
import { expect, onTestFinished, test } from 'vitest'
import { SuiteRecorder } from './recorder.ts'

const API = { service: 'api', port: 3000 }

/** Returns a recorder before the server, and its port. */
const open = async (server: Server) => {
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const recorder = new SuiteRecorder()
  onTestFinished(() => {
    recorder[Symbol.dispose]()
    server.close()
  })
  recorder.route(API, { host: '127.0.0.1', port: (server.address() as AddressInfo).port })
  return { recorder, port: await recorder.listen(0, API) }
}

test('the requests of one connection are recorded, whatever frames and packs their bodies', async () => {
  const { recorder, port } = await open(
    createServer(async (incoming, response) => {
      const body = JSON.stringify({ got: await text(incoming) })
      response.setHeader('content-type', 'application/json')
      if (incoming.headers['if-none-match']) response.writeHead(304).end()
      else if (incoming.url === '/packed') response.setHeader('content-encoding', 'gzip').end(gzipSync(body))
      else if (incoming.url === '/none') response.writeHead(204).end()
      else response.setHeader('content-length', body.length).end(body)
    }),
  )
  const send = async (method: string, path: string, body?: string, headers = {}) => {
    const sent = request({ host: '127.0.0.1', port, method, path, headers })
    if (body) sent.write(body)
    return buffer((await once(sent.end(), 'response'))[0])
  }
  await send('HEAD', '/a')
  expect(await send('GET', '/packed')).toEqual(gzipSync('{"got":""}'))
  await send('GET', '/packed', undefined, { 'if-none-match': '1' })
  await send('DELETE', '/none')
  await send('POST', '/a?b', '[1]', { expect: '100-continue' })
  const all = recorder
    .listExchanges()
    .map(({ method, url, body, status, answer }) => [method, url.href, body, status, answer])
  expect(all).toEqual([
    ['HEAD', 'http://api:3000/a', undefined, 200, ''],
    ['GET', 'http://api:3000/packed', undefined, 200, { got: '' }],
    ['GET', 'http://api:3000/packed', undefined, 200, { got: '' }],
    ['DELETE', 'http://api:3000/none', undefined, 204, ''],
    ['POST', 'http://api:3000/a?b', { json: [1] }, 200, { got: '[1]' }],
  ])
  expect([...recorder.unrecorded]).toEqual([])
})

test('an answer may end with its connection, and a client may offer HTTP/2', async () => {
  const answer = 'HTTP/1.0 201 Created\r\n\r\n{"id":1}'
  const { recorder, port } = await open(createTcpServer((socket) => socket.once('data', () => socket.end(answer))))
  const client = connect(port, '127.0.0.1')
  client.write('POST /a HTTP/1.1\r\nconnection: upgrade\r\nupgrade: h2c\r\ncontent-length: 2\r\n\r\n{}')
  expect(await text(client)).toBe(answer)
  expect(recorder.listExchanges()).toMatchObject([{ body: { json: {} }, answer: { id: 1 } }])
})

test('another protocol passes unchanged, also if its server speaks first, and is noted', async () => {
  const { recorder, port } = await open(createTcpServer((socket) => socket.write('\x05hello') && socket.pipe(socket)))
  const client = connect(port, '127.0.0.1')
  expect(`${await once(client, 'data')}`).toBe('\x05hello')
  expect(await text(client.end('\0\0again'))).toBe('\0\0again')
  expect([recorder.listExchanges(), [...recorder.unrecorded]]).toEqual([[], ['api:3000']])
})

test('it listens only on the loopback address, and refuses a port that is in use', async () => {
  const { recorder, port } = await open(createTcpServer())
  await expect(once(connect(port, '127.0.0.2'), 'connect')).rejects.toThrow('ECONNREFUSED')
  await expect(recorder.listen(port, API)).rejects.toThrow('EADDRINUSE')
})
