/** Connections between two jails of the supervisor, as Python programs see them. */
import { constants } from 'node:os'
import { expect, test } from 'vitest'
import { seconds, sleep } from '../../../base/clock.ts'
import { withTwoNodes } from '../testing/two-nodes.ts'
import { Links } from './links.ts'

const PRELUDE = `
import os, socket, time
def accept(): return socket.create_server(("0.0.0.0", 80)).accept()
def connect():
    time.sleep(0.5)
    return socket.create_connection(("10.0.0.2", 80))
def attempt(work):
    try: return work()
    except OSError as error: return type(error).__name__
def now(): return round(time.time() % 1000, 1)
`

/** Runs a client in jail a and a server in jail b, and returns what they print. */
const runPair = (
  client: string,
  server: string,
  disturb: (links: Links, wait: (s: number) => Promise<void>) => Promise<unknown> = async () => {},
) =>
  withTwoNodes(async ({ supervisor, clock, names, run }) => {
    for (const [index, name] of names.entries()) supervisor.createJail(index, name)
    const python = (code: string): string => `exec python3 -S -c '${PRELUDE}${code}'`
    const outputs = Promise.all([run('a', python(client)), run('b', python(server))])
    await disturb(new Links(supervisor, clock, names), (s) => sleep(clock, seconds(s)))
    return outputs
  })

const A_TO_B = [{ from: 'a', to: 'b' }]

test('each jail has its own name, address and ports', async () => {
  const client = `
own = socket.create_server(("0.0.0.0", 80))
s = connect()
print(socket.gethostname(), s.getsockname(), s.getpeername(), attempt(lambda: socket.create_connection(("10.0.0.2", 81))))`
  expect(await runPair(client, 's, peer = accept(); print(s.getsockname(), peer)')).toEqual([
    "a ('10.0.0.1', 32768) ('10.0.0.2', 80) ConnectionRefusedError",
    "('10.0.0.2', 80) ('10.0.0.1', 32768)",
  ])
})

test('a sender waits for a slow reader, and its close arrives after all its data', async () => {
  const client = `
s = connect(); s.sendall(bytes(range(256)) * 100000); sent = now()
s.shutdown(socket.SHUT_WR); print(sent, s.recv(9), s.recv(9))`
  const server = `
s, _ = accept(); time.sleep(5)
print(s.makefile("rb").read() == bytes(range(256)) * 100000); s.send(b"done")`
  expect(await runPair(client, server)).toEqual(["5.5 b'done' b''", 'True'])
})

test('a new connection waits until a partition has healed', async () => {
  const outputs = await runPair('connect(); print(now())', 'accept()', async (links, wait) => {
    await links.setGrudge({ a: ['b'] })
    await wait(3)
    expect(await links.countDropped()).toBe(3)
    await links.clear()
  })
  expect(outputs).toEqual(['3.5', ''])
})

const SEND_AT_2 = 's = connect(); time.sleep(1.5); s.send(b"x"); print(attempt(lambda: s.recv(1)))'
const RECEIVE = 's, _ = accept(); print(attempt(lambda: s.recv(1)), now())'

test('data on a cut link arrives with the first retransmission after the heal', async () => {
  const [, server] = await runPair(SEND_AT_2, RECEIVE, async (links, wait) => {
    await wait(1)
    await links.setGrudge({ b: ['a'] })
    await wait(3)
    await links.clear()
  })
  expect(server).toBe("b'x' 5.0")
})

test('data on a held link arrives when the link is released', async () => {
  const [, server] = await runPair(SEND_AT_2, RECEIVE, async ({ traffic }, wait) => {
    await wait(1)
    await traffic.shape(A_TO_B, { kind: 'hold' })
    await wait(3)
    await traffic.clear('hold')
  })
  expect(server).toBe("b'x' 4.0")
})

test('a delay applies to data and to handshakes', async () => {
  const delay = { kind: 'delay', ms: 300, jitterMs: 0, distribution: 'uniform' } as const
  const [, server] = await runPair(SEND_AT_2, RECEIVE, ({ traffic }) =>
    traffic.shape(A_TO_B, delay),
  )
  expect(server).toBe("b'x' 2.6")
})

test('a reset reaches both sides', async () => {
  const client = 's = connect(); print(attempt(lambda: s.recv(1)))'
  const outputs = await runPair(client, RECEIVE, async ({ traffic }, wait) => {
    await wait(1)
    expect(await traffic.reset(A_TO_B)).toEqual(['10.0.0.1:32768 10.0.0.2:80'])
  })
  expect(outputs).toEqual(['ConnectionResetError', 'ConnectionResetError 1.0'])
})

test('an address without a jail is unreachable', async () => {
  const client =
    'own = socket.create_server(("0.0.0.0", 80)); print(socket.socket().connect_ex(("10.0.0.9", 80)))'
  expect(await runPair(client, 'pass')).toEqual([`${constants.errno.EHOSTUNREACH}`, ''])
})

test('a process tree that sends UDP to another jail is given up', async () => {
  const send = 'socket.socket(type=socket.SOCK_DGRAM).sendto(b"x", ("10.0.0.2", 53))'
  expect(await runPair(send, send)).toEqual([
    expect.stringContaining('sends UDP to another node'),
    '',
  ])
})

test('a process that changes its user sees itself as the owner of files', async () => {
  const client =
    'os.chown("/tmp", 7, 8); os.setgid(8); os.setuid(7); print(os.geteuid(), os.getgid(), os.stat("/tmp").st_uid)'
  expect(await runPair(client, 'print(os.getuid())')).toEqual(['7 8 7', '0'])
})

test('System V objects belong to one jail, and end with its restart', () =>
  withTwoNodes(async ({ supervisor, names, run }) => {
    for (const [index, name] of names.entries()) supervisor.createJail(index, name)
    const count = (node: 'a' | 'b') => run(node, 'tail -n +2 /proc/sysvipc/shm | wc -l')
    await run('a', 'ipcmk --shmem 1')
    expect([await count('a'), await count('b')]).toEqual(['1', '0'])
    supervisor.send('renew_ipc', { node: 0 })
    expect(await count('a')).toBe('0')
  }))
