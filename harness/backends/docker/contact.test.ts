import { afterEach, expect, test, vi } from 'vitest'
import type { Outage } from '../cluster.ts'
import { EngineConnectionMonitor } from './contact.ts'
import type { OpenTunnel } from './tunnel/tunnel.ts'

afterEach(() => vi.useRealTimers())

/** Returns the outages reported after ten seconds on a tunnel whose pings take `roundTripMs`. */
const listOutages = async (roundTripMs: number, pauseMs = 0): Promise<Outage[]> => {
  vi.useFakeTimers({
    toFake: ['setInterval', 'clearInterval', 'setTimeout', 'performance', 'hrtime'],
  })
  const ping = () => new Promise((answer) => setTimeout(answer, roundTripMs))
  const tunnel = { ping, gone: new AbortController().signal } as unknown as OpenTunnel
  const contact = new EngineConnectionMonitor([], tunnel)
  const outages: Outage[] = []
  contact.watch((outage) => outages.push(outage))
  await vi.advanceTimersByTimeAsync(10_000)
  // Stop the heartbeats, as if the process were suspended.
  contact.close()
  await vi.advanceTimersByTimeAsync(pauseMs)
  await Promise.all([contact.confirm(), vi.advanceTimersByTimeAsync(roundTripMs)])
  expect(contact.lost.aborted).toBe(false)
  return outages
}

test('no outage is reported while the tunnel answers pings quickly', async () => {
  expect(await listOutages(50)).toEqual([])
})

test('an outage is reported if the tunnel answers every ping, but slowly', async () => {
  expect(await listOutages(700)).toEqual([{ kind: 'outage', forMs: 10_700 }])
})

test('an outage is reported if the controller was suspended', async () => {
  expect(await listOutages(50, 6000)).toHaveLength(1)
})
