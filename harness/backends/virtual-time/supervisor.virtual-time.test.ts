import { expect, test } from 'vitest'
import { seconds } from '../../base/clock.ts'
import { findSignalNumber } from './signals.ts'
import { runSupervised } from './testing/supervised.ts'

test('a process tree sleeps for an hour of virtual time, and its output and exit code come back', async () => {
  const result = await runSupervised(['sh', '-c', 'sleep 3600; date -u +%FT%R; echo no >&2; exit 3'])
  expect(result).toMatchObject({ output: '2030-01-01T01:00\n', errors: 'no\n', exit: 3 })
  expect(result.ns).toBeGreaterThan(seconds(3600))
  expect(result.ns).toBeLessThan(seconds(3601))
})

test('a thread that polls the clock delays other processes by a few milliseconds at most', async () => {
  const script = `
import os, time
end = time.monotonic() + 0.5
if os.fork() == 0:
    while time.monotonic() < end: pass
    os._exit(0)
longest = 0
while (before := time.monotonic()) < end:
    time.sleep(0.001)
    longest = max(longest, time.monotonic() - before)
print(longest)`
  const { output } = await runSupervised(['python3', '-S', '-c', script])
  expect(Number.parseFloat(output)).toBeLessThan(0.015)
})

test('a process tree that the supervisor cannot start is given up, unlike one that exits with the same code', async () => {
  expect(await runSupervised(['true'], { folder: '/missing' })).toMatchObject({
    stuck: 'could not be started: cannot enter /missing: No such file or directory',
  })
  expect(await runSupervised(['sh', '-c', 'echo no >&2; exit 125'])).toMatchObject({
    stuck: undefined,
    exit: 125,
  })
})

test('TCP between the processes of a program never waits for a timer of the real kernel', async () => {
  // The second byte of each request waits until the first is acknowledged, which Linux delays by default.
  const script = `
import os, socket
server = socket.create_server(("127.0.0.1", 80))
if os.fork() == 0:
    peer, _ = server.accept()
    while peer.recv(2, socket.MSG_WAITALL): peer.send(b"k")
client = socket.create_connection(("127.0.0.1", 80), timeout=5)
for _ in range(50): client.send(b"a"); client.send(b"b"); client.recv(1)`
  expect(await runSupervised(['python3', '-S', '-c', script])).toMatchObject({
    errors: '',
    exit: 0,
  })
})

test('a signal can be named in each way that Docker accepts', () => {
  expect(['SIGQUIT', 'QUIT', 'quit', '3'].map(findSignalNumber)).toEqual([3, 3, 3, 3])
  expect(() => findSignalNumber('NONE')).toThrow('there is no signal NONE')
})
