/** Tests when a worker claims that a lease was renewed. A wrong claim would be a false alarm. */
import { setImmediate } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { type HeldLock, serveLocks } from './locks.ts'

const fail = (reason: string): never => {
  throw new Error(`fail: ${reason}`)
}

const open = (isHeld: HeldLock['isHeld'], ttlMs: number, signal = new AbortController().signal) => {
  let isTaken = false
  const worker = serveLocks(
    { fail },
    {
      async tryAcquire() {
        if (isTaken) return undefined
        isTaken = true
        return {
          isHeld,
          release: async () => {
            isTaken = false
          },
        }
      },
    },
  )
  return {
    stop: worker.stop!,
    acquire: (client: number) => worker.invoke({ f: 'acquire', value: { ttlMs } }, { client, signal }),
    release: (client: number) => worker.invoke({ f: 'release', value: null }, { client, signal }),
  }
}

test.each([
  ['the library still reports the lock', () => true, { renewed: true }],
  ['the library has reported a loss', () => false, null],
  ['the library does not renew', undefined, null],
])('the release when %s', async (_, isHeld, expected) => {
  const { acquire, release } = open(isHeld, 600_000)
  await acquire(1)
  await expect(acquire(2)).rejects.toThrow('fail: the library refused')
  await expect(release(2)).rejects.toThrow('fail: this client does not hold')
  expect(await release(1)).toEqual(expected)
  await acquire(2)
  await release(2)
})

test('a holder that stalled claims no renewal', async () => {
  const { acquire, release } = open(() => true, 200)
  await acquire(1)
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 30)
  expect(await release(1)).toBeNull()
})

test('the worker releases a lock whose client has given up', async () => {
  const { acquire } = open(() => true, 600_000, AbortSignal.abort())
  await acquire(1)
  await expect(acquire(2)).resolves.toEqual({ ttlMs: 600_000 })
})

test('a worker that shuts down waits for its holders, and takes no more locks', async () => {
  const { acquire, release, stop } = open(undefined, 600_000)
  await acquire(1)
  const events: string[] = []
  const stopped = stop().then(() => events.push('stopped'))
  await expect(acquire(2)).rejects.toThrow('fail: the worker is shutting down')
  await setImmediate()
  events.push('release')
  await release(1)
  await stopped
  expect(events).toEqual(['release', 'stopped'])
})
