/**
 * Requests between two jails: how the supervisor names them, and what a trap does to them, as Python programs see it.
 */

import { expect, test } from 'vitest'
import { loadCatalog } from '../../../base/catalog.ts'
import { seconds, sleep } from '../../../base/clock.ts'
import { addSecret } from '../../../base/secrets.ts'
import type { RequestTrap } from '../../../plugin/capabilities/requests.ts'
import type { ClusterWith } from '../../../plugin/cluster.ts'
import type { RecordedEvent } from '../../../plugin/recording.ts'
import { withTwoNodes } from '../testing/two-nodes.ts'
import { Links } from './links.ts'
import { SupervisedRequests } from './requests.ts'

const { faults } = await loadCatalog()

const CLIENT = `
import socket, time
time.sleep(0.5)
def connect(): return socket.create_connection(("10.0.0.2", 80))
def ask(s, data):
    s.send(data)
    try: return s.recv(999).decode("latin1"), round(time.time() % 1000, 1)
    except OSError as error: return type(error).__name__
`
/** Echoes each request, and prints it with its time. */
const SERVER = `
import socket, select, time
sockets = [socket.create_server(("0.0.0.0", 80))]
while ready := select.select(sockets, [], [], 5)[0]:
    for s in ready:
        if s is sockets[0]: sockets.append(s.accept()[0]); continue
        try: data = s.recv(9999)
        except OSError: data = b""
        if not data: sockets.remove(s); continue
        print(data[:9], round(time.time() % 1000, 1)); s.send(data)
        if data == b"watch": time.sleep(0.1); s.send(b"key changed")
`

type Injector = (cluster: ClusterWith<'requests' | 'traffic'> & { readLink: Links['readUse'] }) => Promise<undefined>

const talk = (client: string, trap?: Partial<RequestTrap> | Injector, isRecorded = true) =>
  withTwoNodes(async ({ supervisor, clock, names, run }) => {
    for (const [index, name] of names.entries()) supervisor.createJail(index, name)
    const events: RecordedEvent[] = []
    const record = isRecorded ? (event: RecordedEvent) => events.push(event) : undefined
    const requests = new SupervisedRequests({ supervisor, clock, record }, names)
    const python = (code: string): string => `exec python3 -S -c '${code}'`
    const outputs = Promise.all([run('a', python(CLIENT + client)), run('b', python(SERVER))])
    const usual = {
      from: ['a'],
      to: ['b'],
      prefix: '',
      nth: 1,
      part: 'request',
      action: 'lose',
    } as const
    const links = new Links(supervisor, clock, names)
    const cluster = {
      nodes: names.map((name) => ({ name })),
      requests,
      traffic: links.traffic,
      readLink: links.readUse.bind(links),
      uptimeMs: () => clock.now() / 1e6,
      sleep: (ms: number) => sleep(clock, seconds(ms / 1000)),
    }
    const hit = await (typeof trap === 'function'
      ? trap(cluster as never)
      : trap && requests.trap('test', { ...usual, ...trap }, 1000))
    await sleep(clock, seconds(2))
    await requests.release('test')
    const [sender, receiver] = await outputs
    const sent = events.flatMap((one) => (one.type === 'request' ? `${one.from}: ${one.words}` : []))
    return { sender, receiver, hit, sent, digest: supervisor.digest }
  })

test('requests that differ only in numbers, IDs and lengths have the same words', async () => {
  const { sent } = await talk(`
import os, struct
s = connect()
def query(text): ask(s, b"Q" + struct.pack(">I", len(text) + 5) + text + bytes(1))
query(b"UPDATE orders SET paid WHERE id = 7")
query(b"UPDATE orders SET paid WHERE id = order-91f3" + b"0" * 30)
query(b"COMMIT")
ask(s, struct.pack("<IB", 301, 3) + b"INSERT INTO mysql".ljust(300))
ask(s, b"EVALSHA " + b"ab12" * 10 + b" queue:42:wait")
ask(s, bytes([23, 3, 3, 0, 100]) + os.urandom(100))
ask(s, b" ".join(bytes([97 + n % 26, 97 + n // 26]) * 3 for n in range(50)))`)
  expect(sent).toEqual([
    'a: UPDATE orders SET paid WHERE',
    'a: UPDATE orders SET paid WHERE',
    'a: COMMIT after UPDATE orders SET paid WHERE',
    'a: INSERT INTO mysql',
    'a: EVALSHA ab12ab queue wait',
    'a: about 96 bytes after EVALSHA ab12ab queue wait',
    expect.stringMatching(/^a: aaaaaa bababa .{70,90} #[\da-f]{4}$/),
  ])
})

test('a request whose text is in another script has its words, and random bytes have none', async () => {
  const { sent } = await talk(`
import hashlib
for letter in [0xe9, 0x416, 0x6f22, 0x1f600]:
    text = chr(letter).encode() * 50
    ask(connect(), b"SET note " + text)
    # The length is no text, and the last character is incomplete.
    ask(connect(), bytes([0x81, 0xfe, 0, 0xc8]) + b"PUT note " + text[:-1])
for n in range(20): ask(connect(), hashlib.sha512(bytes([n])).digest())`)
  const named = Array.from({ length: 4 }, () => ['a: SET note', 'a: PUT note']).flat()
  expect(sent).toEqual([...named, ...Array(20).fill('a: about 64 bytes')])
})

test('the words of a request end before a secret', async () => {
  addSecret('Correct!Horse!Battery')
  const { sent, hit } = await talk('ask(connect(), b"AUTH default Correct!Horse!Battery")', {})
  expect([sent, hit?.words]).toEqual([['a: AUTH default'], 'AUTH default'])
})

test('what a server sends by itself is a request too', async () => {
  const { sent } = await talk('s = connect(); ask(s, b"watch"); s.recv(99)')
  expect(sent).toEqual(['a: watch', 'b: key changed'])
})

const THREE_CALLS = 'for data in [b"put one", b"get one", b"put two"]: print(ask(connect(), data))'
const SECOND_PUT = { prefix: 'put', nth: 2 }

test('a lost request never arrives, and its sender gets a reset', async () => {
  expect(await talk(THREE_CALLS, SECOND_PUT)).toMatchObject({
    hit: { from: 'a', to: 'b', words: 'put two', name: 'put two' },
    sender: "('put one', 0.5)\n('get one', 0.5)\nConnectionResetError",
    receiver: "b'put one' 0.5\nb'get one' 0.5",
  })
})

test('a request whose answer is lost has arrived', async () => {
  const { sender, receiver } = await talk(THREE_CALLS, { ...SECOND_PUT, part: 'answer' })
  expect(sender).toMatch(/ConnectionResetError$/)
  expect(receiver).toMatch(/b'put two' 0.5$/)
})

test('a held request arrives after its sender has gone, and other connections overtake it', async () => {
  const client = 's = connect(); s.send(b"put one"); s.close(); ask(connect(), b"put two")'
  const { receiver } = await talk(client, { action: 'hold' })
  expect(receiver).toBe("b'put two' 0.5\nb'put one' 2.5")
})

test('a held answer arrives when it is released', async () => {
  const trap = { ...SECOND_PUT, part: 'answer', action: 'hold' } as const
  const { sender, receiver } = await talk(THREE_CALLS, trap)
  expect(sender).toMatch(/\('put two', 2.5\)$/)
  expect(receiver).toMatch(/b'put two' 0.5$/)
})

test.for([
  [{ victim: 'sender' }, 'a at 0.5 s', "b'put one' 0.5"],
  [{ victim: 'receiver' }, 'b at 0.5 s', "b'put one' 0.5"],
  [{ victim: 'sender', heldMs: 200 }, 'a at 0.7 s', ''],
] as const)('request:kill with %j kills %s', async ([plan, victim, arrived]) => {
  const fault = faults.get('request:kill')!
  const killed: string[] = []
  const { receiver } = await talk('ask(connect(), b"put one")', async (cluster) => {
    const kill = async (names: readonly string[]) =>
      void killed.push(`${names} at ${(cluster.uptimeMs() / 1000).toFixed(1)} s`)
    await fault.inject({ ...cluster, processes: { kill } } as never, {
      ...plan,
      from: 'a',
      to: 'b',
      nth: 1,
    })
    await cluster.requests.release('request:kill')
  })
  expect([killed, receiver]).toEqual([[victim], arrived])
})

const inject =
  (name: string, plan: object = {}, more: object = {}): Injector =>
  async (cluster) => {
    const fault = faults.get(`request:${name}`)!
    await fault.inject({ ...cluster, ...more } as never, { from: 'a', to: 'b', nth: 1, ...plan })
  }

test('with times, a fault hits that many requests in a row', async () => {
  const { receiver } = await talk(THREE_CALLS, inject('lose', { times: 2 }))
  expect(receiver).toBe("b'put two' 0.5")
})

test('a cut answer ends after its first half', async () => {
  const { sender } = await talk('s = connect(); print(ask(s, b"put four"), s.recv(9))', inject('cut-answer'))
  expect(sender).toBe("('put ', 0.5) b''")
})

test('after silence, the sender waits until its timeout, and gets a reset only if it sends again', async () => {
  const client = 's = connect(); s.settimeout(3); print(ask(s, b"put one"), ask(s, b"put two"))'
  expect(await talk(client, inject('silence'))).toMatchObject({
    sender: 'TimeoutError ConnectionResetError',
    receiver: "b'put one' 0.5",
  })
})

test('a real HTTP client gets the error, and the server gets neither the head nor the body', async () => {
  const client = `import http.client
c = http.client.HTTPConnection("10.0.0.2"); c.request("POST", "/charges", iter([b"1", b"2"])); r = c.getresponse()
print(r.status, r.getheader("retry-after"), r.read())`
  expect(await talk(client, inject('error', { status: 429 }))).toMatchObject({ sender: "429 1 b''", receiver: '' })
})

test.for([
  [true, ''],
  [false, "b'put one' 0.8"],
] as const)('request:stop loses the request if its sender exits at once: %s', async ([exits, arrived]) => {
  const { receiver } = await talk('ask(connect(), b"put one")', (cluster) =>
    inject('stop', {}, { processes: { terminate: () => cluster.sleep(exits ? 10 : 1000) } })(cluster),
  )
  expect(receiver).toBe(arrived)
})

test('a link counts its messages, and tells those of a timer from answers', async () => {
  const client = 's = connect()\nfor _ in range(3): time.sleep(0.1); ask(s, b"beat")'
  await talk(client, async ({ sleep, readLink }) => {
    await sleep(1000)
    expect(await readLink({ from: 'a', to: 'b' })).toEqual({ messages: 3, unprompted: 3 })
    expect(await readLink({ from: 'b', to: 'a' })).toEqual({ messages: 3, unprompted: 0 })
  })
})

test('neither a recording nor a trap that waits in vain changes a run', async () => {
  const plain = await talk(THREE_CALLS, undefined, false)
  const { hit, digest } = await talk(THREE_CALLS, { from: ['b'], to: ['a'] })
  expect({ hit, digest }).toEqual({ hit: undefined, digest: plain.digest })
})
