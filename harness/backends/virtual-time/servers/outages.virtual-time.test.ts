/** What a Python program in jail a sees of jail b, while that has no power or no name. */
import { expect, test } from 'vitest'
import { seconds, sleep } from '../../../base/clock.ts'
import type { RecordedEvent } from '../../../plugin/recording.ts'
import { type TestNodes, withTwoNodes } from '../testing/two-nodes.ts'
import { createLookups } from './lookups.ts'
import { skipKeepalives } from './outages.ts'

const PRELUDE = `
import socket, time
begun = time.monotonic()
def attempt(work):
    try: return work()
    except OSError as error: return type(error).__name__
def now(): return round(time.monotonic() - begun, 1)
def connect(): return socket.create_connection(("10.0.0.2", 80))
def keep_alive(s, **values):
    s.setsockopt(1, socket.SO_KEEPALIVE, 1)
    for name, value in values.items(): s.setsockopt(6, getattr(socket, "TCP_KEEP" + name), value)
def look_up():
    s = socket.socket(type=socket.SOCK_DGRAM)
    s.sendto(bytes([0, 1, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0, 1, 98, 0, 0, 1, 0, 1]), ("127.0.0.11", 53))
    reply = s.recv(99)
    print({0: "found", 2: "SERVFAIL"}[reply[3] & 15], reply[7], now())
`
const python = (code: string): string => `exec python3 -S -c '${PRELUDE}${code}'`
const createJails = ({ supervisor, names }: TestNodes): void => {
  for (const [node, name] of names.entries()) {
    supervisor.createJail(node, name)
    supervisor.send('add_host_name', { node, name })
  }
}

/** The server has no power from second 1 to second 5. */
const watchOutage = (step: string, after: (nodes: TestNodes) => Promise<unknown> = async () => {}, isClient = false) =>
  withTwoNodes(async (nodes) => {
    const { supervisor, clock, run } = nodes
    createJails(nodes)
    if (isClient) supervisor.send('set_clients', { node: 0 })
    const listen = 'server = socket.create_server(("0.0.0.0", 80))'
    const client = `time.sleep(0.5); s = connect(); s.settimeout(2000); ${step}; print(attempt(lambda: s.recv(1)), now())`
    const printed = run('a', python(client))
    const first = run('b', python(`${listen}; s = server.accept(); time.sleep(0.6)`))
    await sleep(clock, seconds(1))
    supervisor.send('unplug', { node: 1 })
    await first
    await sleep(clock, seconds(5) - clock.now())
    void run('b', python(`${listen}; server.accept()[0].send(b"x"); time.sleep(3000)`))
    await after(nodes)
    return printed
  })

test.each([
  ['waits for ever', 'pass', 'TimeoutError 2000.5'],
  ['gets a reset for data after the restart', 'time.sleep(9); s.send(b"x")', 'ConnectionResetError 9.5'],
  ['gets a reset for its first retransmission after it', 'time.sleep(2); s.send(b"x")', 'ConnectionResetError 5.5'],
  ['gets a reset for its first keepalive after it', 'keep_alive(s, IDLE=2, INTVL=3)', 'ConnectionResetError 6.0'],
  ['gives up after its last keepalive', 'keep_alive(s, IDLE=1, INTVL=1, CNT=2)', 'TimeoutError 4.0'],
  ['connects again only after the restart', 'time.sleep(2); s = connect()', "b'x' 5.5"],
])('the peer of a node that loses power %s', async (_, step, expected) => {
  expect(await watchOutage(step)).toBe(expected)
})

test('the clients see the connection close when a node loses power', async () => {
  expect(await watchOutage('pass', undefined, true)).toBe("b'' 1.1")
})

test.each([
  ['resets a connection whose keepalive is hours away', 'keep_alive(s)', 7196, 'ConnectionResetError 5.0'],
  ['waits for a keepalive that comes soon', 'keep_alive(s, IDLE=60)', undefined, 'ConnectionResetError 61.0'],
  ['does not help a peer without keepalives', 'pass', undefined, 'TimeoutError 2000.5'],
])('the end of a run %s', async (_, step, skippedS, expected) => {
  const printed = await watchOutage(step, async ({ supervisor, names }) => {
    const found = await skipKeepalives(supervisor, names, 300_000)
    expect(found.map(({ node, skippedMs }) => [node, skippedMs && Math.round(skippedMs / 1000)])).toEqual([
      ['a', skippedS],
    ])
  })
  expect(printed).toBe(expected)
})

const LOOK_UP_THRICE = python('for _ in range(3): time.sleep(1); look_up()')

test.each([
  [true, 'SERVFAIL 0 2.0'],
  [false, 'found 1 2.0'],
])('the name of a stopped node resolves unless such names are hidden (%s)', (hides, whileDown) =>
  withTwoNodes(async (nodes) => {
    const { supervisor, clock, run } = nodes
    createJails(nodes)
    if (hides) supervisor.send('hide_stopped_nodes', {})
    const printed = run('a', LOOK_UP_THRICE)
    await run('b', 'sleep 1.5')
    await sleep(clock, seconds(1))
    await run('b', 'sleep 1')
    expect((await printed).split('\n')).toEqual(['found 1 1.0', whileDown, 'found 1 3.0'])
  }),
)

test.each([
  ['fail', ['SERVFAIL 0 1.0', 'found 1 2.0', 'found 1 3.0']],
  ['hold', ['found 1 1.5', 'found 1 2.5', 'found 1 3.5']],
] as const)('a fault can %s a lookup until it is released', (fate, expected) =>
  withTwoNodes(async (nodes) => {
    createJails(nodes)
    const events: RecordedEvent[] = []
    const lookups = createLookups({ ...nodes, record: (event) => void events.push(event) }, nodes.names)
    const printed = nodes.run('a', LOOK_UP_THRICE)
    expect(await lookups.disturb(fate, { from: ['a'], name: 'other' }, 100)).toBeUndefined()
    expect(await lookups.disturb(fate, { from: ['a'], name: 'B' }, 5000)).toEqual({ from: 'a', name: 'b' })
    await sleep(nodes.clock, seconds(0.5))
    await lookups.release(fate)
    expect((await printed).split('\n')).toEqual(expected)
    expect(events.map(({ type }) => type)).toEqual(['lookup', 'trap', 'lookup', 'lookup'])
  }),
)
