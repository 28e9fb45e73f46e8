/**
 * The real relay runs as a child process, and the "node" is a server on 127.0.0.2. Direct connections are the oracle.
 */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer as createHttpServer } from 'node:http'
import { connect as connectHttp2, createServer as createHttp2Server } from 'node:http2'
import { type AddressInfo, connect, createServer, type Server, Socket } from 'node:net'
import { buffer, text } from 'node:stream/consumers'
import { setTimeout as wait } from 'node:timers/promises'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import type { Endpoint } from '../../../plugin/members.ts'
import { Stream } from './multiplexer.ts'
import { OpenTunnel, relayCommand } from './tunnel.ts'

const host = '127.0.0.2'

const openTunnel = async () => {
  const tunnel = new OpenTunnel(() => [host])
  let relay!: ChildProcessWithoutNullStreams
  await tunnel.open(async ({ onOutput, onEnd }) => {
    const [perl, ...args] = relayCommand()
    relay = spawn(perl!, args).on('close', onEnd)
    relay.stdout.on('data', onOutput)
    relay.stdin.on('error', () => {})
    return { write: (data) => void relay.stdin.write(data), close: () => void relay.kill() }
  })
  return { tunnel, relay }
}

const serve = async (server: Server, port = 0): Promise<Endpoint> => {
  server.on('connection', (socket) => socket.on('error', () => {}))
  await once(server.listen(port, host), 'listening')
  onTestFinished(() => void server.close())
  return { host, port: (server.address() as AddressInfo).port }
}

const echoServer = () => createServer({ allowHalfOpen: true }, (socket) => socket.pipe(socket))

const findClosedPort = async (): Promise<Endpoint> => {
  const server = createServer()
  const endpoint = await serve(server)
  server.close()
  return endpoint
}

/** A server that never calls accept. One connection fills its backlog, and after that it is as silent as a cut link. */
const serveSilently = async (): Promise<Endpoint> => {
  const program = `use Socket; socket(S, AF_INET, SOCK_STREAM, 0); bind(S, pack_sockaddr_in(0, inet_aton('${host}')));
    listen(S, 0); syswrite(STDOUT, (unpack_sockaddr_in(getsockname(S)))[0]); <STDIN>`
  const server = spawn('perl', ['-e', program])
  onTestFinished(() => void server.kill())
  return { host, port: Number(String(await once(server.stdout, 'data'))) }
}

/** The number of this machine's sockets that are in the state SYN_SENT towards a node. */
const countAttempts = ({ port }: Endpoint): number => {
  const hex = port.toString(16).toUpperCase().padStart(4, '0')
  return readFileSync('/proc/net/tcp', 'utf8').split(` 0200007F:${hex} 02 `).length - 1
}

/** The answer of an echo server, or where and how the connection failed. */
const tryEcho = (endpoint: Endpoint): Promise<string> =>
  text(connect(endpoint).end('hello')).catch(({ code, syscall }) => `${syscall} ${code}`)

const isLinux = process.platform === 'linux'

describe.runIf(isLinux).each(['direct', 'tunnelled'])('a %s connection', (way) => {
  let tunnel: OpenTunnel | undefined
  beforeAll(async () => {
    if (way === 'tunnelled') tunnel = (await openTunnel()).tunnel
  })
  afterAll(() => tunnel?.close())

  test('carries more than a window of data each way, and supports half-close', async () => {
    const endpoint = await serve(echoServer())
    const sent = [5_000_000, 1, 70_000].map((size) => randomBytes(size))
    const received = await Promise.all(sent.map((data) => buffer(connect(endpoint).end(data))))
    expect(received.map((data, n) => data.equals(sent[n]!))).toEqual([true, true, true])
  })

  test('to a closed port fails with ECONNREFUSED and never opens', async () => {
    const { port } = await findClosedPort()
    const [error] = await once(connect(port, host, expect.unreachable), 'error')
    expect(error).toMatchObject({ code: 'ECONNREFUSED', syscall: 'connect', address: host, port })
    expect(error.message).toBe(`connect ECONNREFUSED ${host}:${port}`)
  })

  test('is reset when the node resets it', async () => {
    const server = createServer((socket) => socket.on('data', () => socket.resetAndDestroy()))
    const socket = connect(await serve(server))
    socket.write('hello')
    expect((await once(socket, 'error'))[0]).toMatchObject({ code: 'ECONNRESET' })
  })

  test('receives a greeting, reports the address of the node, and can reconnect', async () => {
    const { port } = await serve(createServer((socket) => socket.end('welcome')))
    const socket = new Socket().setEncoding('utf8')
    for (let round = 0; round < 2; round++) {
      expect(await once(socket.connect(port, host), 'data')).toEqual(['welcome'])
      expect([socket.remoteAddress, socket.remotePort]).toEqual([host, port])
      await once(socket, 'close')
    }
  })

  test('to a node that does not read gets backpressure, and blocks no other connection', async () => {
    const stuck = connect(await serve(createServer({ pauseOnConnect: true })))
    stuck.write(Buffer.alloc(64 * 2 ** 20))
    await wait(200)
    expect(await tryEcho(await serve(echoServer()))).toBe('hello')
    expect(stuck.writableLength).toBeGreaterThan(0)
    stuck.destroy()
  })

  test('serves fetch and HTTP/2', async () => {
    const one = await serve(createHttpServer((_, response) => response.end('one')))
    expect(await (await fetch(`http://${host}:${one.port}`)).text()).toBe('one')
    const two = await serve(createHttp2Server((_, response) => response.end('two')))
    const session = connectHttp2(`http://${host}:${two.port}`)
    expect(await text(session.request())).toBe('two')
    session.close()
  })
})

describe.runIf(isLinux)('the tunnel', () => {
  const open = async () => {
    const opened = await openTunnel()
    onTestFinished(() => opened.tunnel.close())
    return opened
  }

  test('keeps a client connecting while the relay is silent, and sends nothing after the client gives up', async () => {
    const { relay } = await open()
    const heard: string[] = []
    const endpoint = await serve(createServer((peer) => peer.on('data', (d) => heard.push(`${d}`))))
    relay.kill('SIGSTOP')
    const socket = connect(endpoint)
    socket.write('too late')
    await wait(100)
    expect(socket.connecting).toBe(true)
    socket.destroy()
    relay.kill('SIGCONT')
    await tryEcho(endpoint)
    expect(heard).toEqual(['hello'])
  })

  test('resets open connections when it breaks, and opens no new ones', async () => {
    const { tunnel, relay } = await open()
    const endpoint = await serve(echoServer())
    const socket = connect(endpoint)
    socket.write('hello')
    await once(socket, 'data')
    relay.kill()
    expect((await once(socket, 'error'))[0]).toMatchObject({ code: 'ECONNRESET' })
    expect(tunnel.gone.reason.message).toBe('the tunnel through the engine broke')
    expect(await tryEcho(endpoint)).toBe('connect ENETDOWN')
  })

  test('passes on a reset that the relay gets during a write', async () => {
    await open()
    const server = createServer({ pauseOnConnect: true })
    const socket = connect(await serve(server))
    socket.write(Buffer.alloc(32 * 2 ** 20))
    const [peer] = await once(server, 'connection')
    await wait(200)
    peer.resetAndDestroy()
    await expect(once(socket.resume(), 'end')).rejects.toMatchObject({ code: 'ECONNRESET' })
  })

  test('delivers all of a reply that had ended before a reset', async () => {
    const server = createServer({ allowHalfOpen: true })
    const client = connect(await serve(server))
    const ignore = () => {}
    const stream = new Stream(ignore, ignore)
    stream.attach((await once(server, 'connection'))[0])
    const reply = Buffer.alloc(16 * 2 ** 20)
    stream.receive('D', reply)
    stream.receive('E', Buffer.alloc(0))
    stream.receive('R', Buffer.from('EPIPE'))
    expect((await buffer(client)).length).toBe(reply.length)
  })

  test('stops connecting for clients of a forwarded port that have left, or whose node is killed', async () => {
    const { tunnel } = await open()
    const endpoint = await serveSilently()
    const local = await tunnel.forward(endpoint)
    const expectAttempts = (count: number) => expect.poll(() => countAttempts(endpoint)).toBe(count)
    const send = (data: string | Buffer) => {
      const socket = connect(local).on('error', () => {})
      socket.write(data)
      return socket
    }
    const [resetting, closing] = [send('one'), send('two'), send('stays')]
    await expectAttempts(3)
    resetting.resetAndDestroy()
    await expectAttempts(2)
    closing.destroy()
    // This client's end of stream is queued behind its unread data.
    const large = send(Buffer.alloc(2 * 2 ** 20)).end()
    await new Promise((resolve) => large.on('close', resolve))
    await expectAttempts(1)
    await tunnel.whileEnding([host], () => expectAttempts(0))
  })

  test('speaks SOCKS5, and connects only to the nodes', async () => {
    const { tunnel } = await open()
    const ask = async (target: Endpoint) => {
      const port = [target.port >> 8, target.port & 255]
      const socket = connect(Number(new URL(tunnel.proxy).port), '127.0.0.1')
      socket.write(Buffer.of(5, 1, 0, 5, 1, 0, 1, ...target.host.split('.').map(Number), ...port))
      const answer = await buffer(socket.end('hello'))
      return [answer[3], answer.subarray(12).toString()]
    }
    const endpoint = await serve(echoServer())
    expect(await ask(endpoint)).toEqual([0, 'hello'])
    expect(await ask(await findClosedPort())).toEqual([5, ''])
    expect(await ask({ ...endpoint, host: '127.0.0.3' })).toEqual([2, ''])
  })

  test('refuses connections to a forwarded port while the node refuses them', async () => {
    const { tunnel } = await open()
    const endpoint = await findClosedPort()
    const local = await tunnel.forward(endpoint)
    expect(await tryEcho(local)).toBe('connect ECONNREFUSED')
    const server = echoServer()
    await serve(server, endpoint.port)
    await expect.poll(() => tryEcho(local)).toBe('hello')
    await tunnel.whileEnding([host], async () => server.close())
    expect(await tryEcho(local)).toBe('connect ECONNREFUSED')
    await serve(server, endpoint.port)
    await expect.poll(() => tryEcho(local)).toBe('hello')
    // After a crash, only the first client gets an unknown outcome.
    server.close()
    expect(await tryEcho(local)).not.toBe('hello')
    expect(await tryEcho(local)).toBe('connect ECONNREFUSED')
  })
})
