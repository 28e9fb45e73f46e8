import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import { TLSSocket } from 'node:tls'
import { expect, onTestFinished, test } from 'vitest'
import { createCertificates } from '../../base/certificates.ts'
import { TlsGates } from './tls.ts'

const { authority, ...identity } = createCertificates(['localhost'])

test('a gate asks PostgreSQL for TLS, and refuses connections for as long as the server does', async () => {
  const requests: string[] = []
  const server = createServer((plain) => {
    plain.on('error', () => {})
    plain.once('data', (request) => {
      requests.push(request.toString('hex'))
      plain.write('S')
      const secure = new TLSSocket(plain, { isServer: true, ...identity }).on('error', () => {})
      secure.pipe(secure)
    })
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const to = { host: 'localhost', port: (server.address() as AddressInfo).port }
  const gates = await new TlsGates({ ca: authority, asksAsPostgres: true }).open([to])
  onTestFinished(() => {
    gates.close()
    server.close()
  })
  const echo = async (): Promise<string> => {
    const socket = connect(gates.find(to))
    socket.write('hello')
    return once(socket, 'data')
      .then(String, ({ code }) => code)
      .finally(() => socket.destroy())
  }
  expect(await echo()).toBe('hello')
  expect(requests).toEqual(['0000000804d2162f'])
  server.close()
  await expect.poll(echo).toBe('ECONNREFUSED')
  server.listen(to.port, '127.0.0.1')
  await expect.poll(echo).toBe('hello')
})
