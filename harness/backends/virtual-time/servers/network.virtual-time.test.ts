/** Connections between two jails of the supervisor, as Python programs see them. */
import { constants } from 'node:os'
import { expect, test } from 'vitest'
import { seconds, sleep } from '../../../base/clock.ts'
import type { Shaping } from '../../../plugin/capabilities/traffic.ts'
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

test.each<Shaping>([
  { kind: 'delay', ms: 10, jitterMs: 0, distribution: 'uniform' },
  { kind: 'loss', percent: 100 },
  { kind: 'hold' },
])('$kind counts the packets of programs, and no echo request', async (shaping) => {
  const counts: unknown[] = []
  await runPair('s = connect(); time.sleep(1); s.send(b"x")', 's, _ = accept(); s.recv(1)', async (links, wait) => {
    await wait(1)
    await links.traffic.shape(A_TO_B, shaping)
    await links.traffic.echo(A_TO_B, { count: 5, waitMs: 50 })
    counts.push(await links.traffic.countAffected(shaping.kind))
    await wait(1)
    counts.push(await links.traffic.countAffected(shaping.kind))
    await links.traffic.clear(shaping.kind)
  })
  expect(counts[0]).toBe(0)
  expect(counts[1]).toBeGreaterThan(0)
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
  const [, server] = await runPair(SEND_AT_2, RECEIVE, ({ traffic }) => traffic.shape(A_TO_B, delay))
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

const KEEPALIVE = 's.setsockopt(1, socket.SO_KEEPALIVE, 1); s.setsockopt(6, socket.TCP_KEEPIDLE, 10)'

test.each([
  ['waits for ever', 'pass', 'TimeoutError 100.5'],
  ['gets a reset for its next data', 'time.sleep(20); s.send(b"y")', 'ConnectionResetError 20.5'],
  ['gets a reset for its keepalive', KEEPALIVE, 'ConnectionResetError 11.0'],
])('if a partition has lost the reset of a server, its client %s', async (_, step, expected) => {
  const client = `s = connect(); s.settimeout(100); s.send(b"x"); ${step}; print(attempt(lambda: s.recv(1)), now())`
  // Closing a socket with unread data resets it.
  const server = 's, _ = accept(); time.sleep(1.5); s.close()'
  const [printed] = await runPair(client, server, async (links, wait) => {
    await wait(1)
    await links.setGrudge({ a: ['b'], b: ['a'] })
    await wait(3)
    await links.clear()
  })
  expect(printed).toBe(expected)
})

test('an address without a jail is unreachable', async () => {
  const client = 'own = socket.create_server(("0.0.0.0", 80)); print(socket.socket().connect_ex(("10.0.0.9", 80)))'
  expect(await runPair(client, 'pass')).toEqual([`${constants.errno.EHOSTUNREACH}`, ''])
})

const UDP = `
def udp(port=0):
    s = socket.socket(type=socket.SOCK_DGRAM); s.bind(("", port)); s.settimeout(3); return s
def drain(s): return list(iter(lambda: attempt(lambda: int(s.recv(9))), "TimeoutError"))
`

test('a datagram comes from the address of its sender, who gets the answer on the same port', async () => {
  const client = `${UDP}s = udp(7); time.sleep(1); s.sendto(b"ping", ("10.0.0.2", 7)); print(s.recvfrom(9))`
  const server = `${UDP}s = udp(7); data, peer = s.recvfrom(9); s.connect(peer); s.send(data + b"!"); print(peer)`
  expect(await runPair(client, server)).toEqual(["(b'ping!', ('10.0.0.2', 7))", "('10.0.0.1', 7)"])
})

test('a broadcast and a multicast reach the sender and the other nodes', async () => {
  const join = `${UDP}s = udp(7); own = socket.inet_aton(socket.gethostname() == "a" and "10.0.0.1" or "10.0.0.2")
s.setsockopt(0, socket.IP_ADD_MEMBERSHIP, socket.inet_aton("239.1.1.1") + own)
`
  const send = `s.setsockopt(0, socket.IP_MULTICAST_IF, own); s.setsockopt(1, socket.SO_BROADCAST, 1); time.sleep(1)
for n, host in enumerate(["239.1.1.1", "10.0.0.255", "239.2.2.2"]): s.sendto(b"%d" % n, (host, 7)); time.sleep(0.1)
`
  const print = 'print(drain(s))'
  expect(await runPair(join + send + print, join + print)).toEqual(['[0, 1]', '[0, 1]'])
})

const hundred = Array.from({ length: 100 }, (_, index) => index)

const receiveHundred = async (disturb: Parameters<typeof runPair>[2]): Promise<number[]> => {
  const client = `${UDP}s = udp(); time.sleep(1)
for n in range(100): s.sendto(b"%d" % n, ("10.0.0.2", 7)); time.sleep(0.001)`
  return JSON.parse((await runPair(client, `${UDP}print(drain(udp(7)))`, disturb))[1])
}

test('a link loses, duplicates and reorders datagrams only if a fault says so', async () => {
  const under = (shaping: Shaping) => receiveHundred(({ traffic }) => traffic.shape(A_TO_B, shaping))
  expect(await receiveHundred(async () => {})).toEqual(hundred)
  expect(await receiveHundred((links) => links.setGrudge({ b: ['a'] }))).toEqual([])
  expect((await under({ kind: 'loss', percent: 30 })).length).toBeCloseTo(70, -1.5)
  expect((await under({ kind: 'duplicate', percent: 30 })).length).toBeCloseTo(130, -1.5)
  const reordered = await under({ kind: 'reorder', percent: 30, gapMs: 20 })
  expect(reordered).not.toEqual(hundred)
  expect(reordered.toSorted((a, b) => a - b)).toEqual(hundred)
})

test('the name server knows the nodes, in both directions', () =>
  withTwoNodes(async ({ supervisor, names, run }) => {
    for (const [node, name] of names.entries()) {
      supervisor.createJail(node, name)
      supervisor.send('add_host_name', { node, name: `${name}.test` })
    }
    const script = `const dns = new (require('dns').promises.Resolver)(); dns.setServers(['127.0.0.11'])
      const answers = [dns.resolve4('B.test'), dns.reverse('10.0.0.1'), dns.resolve6('b.test'), dns.resolve4('c.test')]
      Promise.all(answers.map((one) => one.catch(({ code }) => code))).then((all) => console.log(all.join()))`
    supervisor.bind(process.execPath, '/node')
    expect(await run('a', `/node -e "${script}"`)).toBe('10.0.0.2,a.test,ENODATA,ENOTFOUND')
  }))

test.each([
  [
    'SO_SNDTIMEO ends a connect',
    't = socket.socket(); t.setsockopt(1, socket.SO_SNDTIMEO, bytes([2] + [0] * 15)); work = lambda: t.connect(("10.0.0.2", 80))',
    'BlockingIOError 4.0',
  ],
  ['TCP_USER_TIMEOUT ends a write', 's.send(b"x")', 'TimeoutError 5.0'],
  ['keepalives end a silence', 'pass', 'TimeoutError 6.0'],
])('in a partition, %s', async (_, act, expected) => {
  const client = `s = connect(); work = lambda: s.recv(1); s.setsockopt(1, socket.SO_KEEPALIVE, 1)
for name, value in dict(USER_TIMEOUT=3000, KEEPIDLE=4, KEEPINTVL=1).items(): s.setsockopt(6, getattr(socket, "TCP_" + name), value)
time.sleep(1.5); ${act}; print(attempt(work), now())`
  const [output] = await runPair(client, 's = accept(); time.sleep(20)', async (links, wait) => {
    await wait(1)
    await links.setGrudge({ a: ['b'], b: ['a'] })
  })
  expect(output).toBe(expected)
})

test('a node has its address on eth0, and /proc lists its own sockets', async () => {
  const client = `s = connect()
print([name for _, name in socket.if_nameindex() if name == "eth0"], [line.split()[1:4] for line in open("/proc/net/tcp")][1:])`
  const [output] = await runPair(client, 's = accept(); time.sleep(1)')
  expect(output).toBe("['eth0'] [['0100000A:8000', '0200000A:0050', '01']]")
})

test('System V objects belong to one jail, and end with its restart', () =>
  withTwoNodes(async ({ supervisor, names, run }) => {
    for (const [index, name] of names.entries()) supervisor.createJail(index, name)
    const count = (node: 'a' | 'b') => run(node, 'tail -n +2 /proc/sysvipc/shm | wc -l')
    const up = run('a', 'ipcmk --shmem 1; sleep 2')
    await run('b', 'sleep 1')
    expect([await count('a'), await count('b')]).toEqual(['1', '0'])
    await up
    expect(await count('a')).toBe('0')
  }))
