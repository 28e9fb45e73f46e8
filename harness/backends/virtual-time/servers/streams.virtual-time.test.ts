/** The byte stream between two jails: its slices, its cuts and its messages, as a Python server reads them. */
import { expect, test } from 'vitest'
import { loadCatalog } from '../../../base/catalog.ts'
import { milliseconds, sleep } from '../../../base/clock.ts'
import type { RecordedEvent } from '../../../plugin/recording.ts'
import { withTwoNodes } from '../testing/two-nodes.ts'
import { SupervisedRequests } from './requests.ts'

const { faults } = await loadCatalog()

const CLIENT = `
import socket, time
time.sleep(0.5)
s = socket.create_connection(("10.0.0.2", 80))
s.setsockopt(6, socket.TCP_NODELAY, 1)
def send(*parts, gap=0.1):
    for part in parts: s.sendall(part); time.sleep(gap)
def post(size): return b"POST /notes HTTP/1.1\\r\\nContent-Length: %d\\r\\n\\r\\n" % size
def hear():
    try: print(s.recv(99))
    except OSError as error: print(type(error).__name__)
`
/** Prints the size of each read, and how and how much later the stream has ended. */
const createServer = (reaction: string): string => `
import socket, time
s, end, last = socket.create_server(("0.0.0.0", 80)).accept()[0], "close", 0
try:
    while data := s.recv(1 << 20):
        print(len(data), end=" "); last = time.time()
        ${reaction}
except OSError: end = "reset"
print(end, "after", round(time.time() - last, 1))
`

const talk = (client: string, kind?: string, given: object = {}, reaction = '') =>
  withTwoNodes(async ({ supervisor, clock, names, run }) => {
    for (const [index, name] of names.entries()) supervisor.createJail(index, name)
    const events: RecordedEvent[] = []
    const slices: string[] = []
    const requests = new SupervisedRequests({ supervisor, clock, record: (event) => events.push(event) }, names)
    supervisor.send('capture_packets', {})
    supervisor.listen('packet', (packet) => slices.push(packet.loss || packet.slices))
    const python = (code: string): string => `exec python3 -S -c '${code}'`
    const outputs = Promise.all([run('a', python(CLIENT + client)), run('b', python(createServer(reaction)))])
    const nodes = names.map((name) => ({ name }))
    const cluster = { nodes, requests, sleep: (ms: number) => sleep(clock, milliseconds(ms)) } as never
    const fault = faults.get(`request:${kind}`)
    const injection = await fault?.inject(cluster, fault.schema.parse({ from: 'a', to: 'b', ...given }))
    if ('afterwards' in given) await fault!.heal(cluster)
    const [sender, receiver] = await outputs
    return {
      sender,
      receiver,
      captured: slices.filter(Boolean),
      names: events.flatMap((one) => (one.type === 'request' ? one.name! : [])),
      answers: events.flatMap((one) => (one.type === 'answer' ? `${one.number} ${one.words}` : [])),
      evidence: (await fault?.observe(cluster, injection!))?.summary,
      remark: await fault?.remark?.(cluster, injection!),
    }
  })

/** Its head has 44 bytes and its body 20. The second byte of the letter is at 58. */
const NOTE = '(post(20) + b"x" * 13 + "\\u00e9".encode() + b"x" * 5)'

test('each kind of message gets each way of slicing in turn', async () => {
  const { receiver, captured, remark } = await talk(`send(*[${NOTE}] * 7)`, 'slice')
  const sizes = ['1 43 10 4 5 1', '64', '63 1', '58 6', '54 10', '44 20', '1 63']
  expect(receiver).toBe(`${sizes.join(' ')} close after 0.1`)
  expect([captured, remark]).toEqual([sizes.filter((one) => one !== '64'), undefined])
})

test('the head of another protocol is its binary header, its first line or its first word', async () => {
  const messages = 'b"Q\\0\\0\\0\\x0bCOMMIT\\0", b"\\0\\0\\0\\x02ab", b"*1\\r\\n$4\\r\\nPING\\r\\n", b"ADD note\\n"'
  expect((await talk(`send(${messages})`, 'slice', { way: 'head' })).captured).toEqual(['5 7', '4 2', '4 10', '4 5'])
})

test('joined messages arrive in one read, which they do not by themselves', async () => {
  const client = 'send(b"one", b"two", b"three", gap=0.005); time.sleep(0.1)'
  expect((await talk(client)).receiver).toMatch(/^3 3 5 close/)
  expect((await talk(client, 'slice', { way: 'joined' })).receiver).toMatch(/^11 close/)
})

test('a busy connection gets all its bytes in order under slices, and builds up no backlog', async () => {
  const client = `import random; random.seed(1)
parts = [random.randbytes(random.choice([1, 2, 50, 900, 200000])) for _ in range(60)]
send(*parts, gap=0.0005); start = time.time(); s.shutdown(1); back = s.makefile("rb").read()
print(back == b"".join(parts), time.time() - start < 0.1)`
  expect((await talk(client, 'slice', {}, 's.sendall(data)')).sender).toBe('True True')
})

test('slices that stay after their episode still divide each message, and take almost no time', async () => {
  const client = `start = time.time()
for _ in range(3): s.send(${NOTE}); s.recv(9)
print(time.time() - start < 0.003)`
  const reaction = 'if data == b"x": s.send(b"done")'
  const { sender, receiver } = await talk(client, 'slice', { afterwards: 'slices-stay' }, reaction)
  expect([sender, receiver]).toEqual(['True', `${'1 43 10 4 5 1 '.repeat(3)}close after 0.0`])
})

test('slices that have changed no message do not count', async () => {
  expect((await talk('send(b"plain")', 'slice', { way: 'letter' })).remark).toMatch(/^no message/)
})

const POST = 'the request "POST /notes" from a to b'

test.for([
  [{}, '54 close after 0.0', `within the body of ${POST}: it sent 54 of 64 bytes, and closed the connection at once`],
  [{ place: 'head', by: 'reset' }, '44 reset after 0.0', `behind the head of ${POST}: it sent 44`],
  [{ place: 'first-byte', pauseMs: 500 }, '1 close after 0.5', `within the head of ${POST}`],
  [{ place: 'last-byte', by: 'reset', pauseMs: 500 }, '63 reset after 0.5', 'and reset the connection 500 ms later'],
] as const)('request:cut with %j shows the receiver %s, and the sender no answer', async ([plan, read, said]) => {
  const { sender, receiver, evidence } = await talk(`send(${NOTE}); hear()`, 'cut', plan, 's.send(b"400")')
  expect(sender).toBe('by' in plan ? 'ConnectionResetError' : "b''")
  expect(receiver).toBe(read)
  expect(evidence).toContain(said)
})

test('a request of several packets is cut in the middle of its whole body', async () => {
  const { captured, names } = await talk(
    'send(post(300000), b"many words " * 27272 + b"the end.", gap=0.0005); hear()',
    'cut',
  )
  expect([captured, names]).toEqual([['cut after 150048 of 300048 bytes'], ['POST /notes']])
})

test('the parts of a message are one request, and messages that follow each other are several', async () => {
  const chunked =
    'b"PUT /file HTTP/1.1\\r\\nTransfer-", b"Encoding: chunked\\r\\n\\r\\n", b"9\\r\\nsome text\\r\\n", b"0\\r\\n\\r\\n"'
  const { names } = await talk(`send(post(18), b"first half", b"the rest", ${chunked}, post(0))
send(b"SET large value " * 300, b"the end of it", gap=0.001); send(b"GET one", b"GET two", gap=0.001)`)
  expect(names).toEqual(['POST /notes', 'PUT /file', 'POST /notes', 'SET large value', 'GET one', 'GET two'])
})

test('neither "100 Continue" nor the late body of an answer is a message of its own', async () => {
  const reaction = `if b"POST" in data: s.send(b"HTTP/1.1 100 Continue\\r\\n\\r\\n")
        else: s.send(b"HTTP/1.1 200 Fine\\r\\ncontent-length: 9\\r\\n\\r\\n"); time.sleep(0.01); s.send(b"late body")`
  const { names, answers } = await talk('send(post(9), b"some text")', undefined, {}, reaction)
  expect([names, answers]).toEqual([['POST /notes'], ['1 HTTP Fine content-length']])
})

test('a plan can still aim at a later part of a request by its words', async () => {
  const { receiver } = await talk('send(post(9)); send(b"some text"); hear()', 'lose', { request: 'some text' })
  expect(receiver).toMatch(/^43 reset/)
})
