import { expect, test } from 'vitest'
import { milliseconds, seconds, sleep } from '../../base/clock.ts'
import type { ContainerSettings } from '../../plugin/container.ts'
import { chooseGraceMs, type EngineConfig, findStartCheck, passesCheck, planLifecycle } from './lifecycle.ts'
import { awaitReady } from './ready.ts'
import { Scheduler } from './simulated/scheduler.ts'

const image: EngineConfig = {
  StopSignal: 'SIGQUIT',
  Healthcheck: { Test: ['CMD-SHELL', 'probe'], Interval: seconds(8), StartPeriod: seconds(120), Timeout: seconds(2) },
}
const healthOf = (settings: ContainerSettings, config = image) => planLifecycle({ settings }, config).health

test("the stop signal is the node's, or else the image's, or else SIGTERM", () => {
  expect(planLifecycle({ stopSignal: 'SIGINT' }, image).stopSignal).toBe('SIGINT')
  expect(planLifecycle({}, image).stopSignal).toBe('SIGQUIT')
  expect(planLifecycle({}, { StopSignal: '' }).stopSignal).toBe('SIGTERM')
})

test('a declared grace period replaces the usual one, but not another that a plan asks for', () => {
  const declared = planLifecycle({ stopGraceMs: 45_000 }, {})
  expect([10_000, 300].map((ms) => chooseGraceMs(declared, ms))).toEqual([45_000, 300])
  expect([0, 3, -1, null].map((StopTimeout) => chooseGraceMs(planLifecycle({}, { StopTimeout }), 10_000))).toEqual([
    0, 3000, 10_000, 10_000,
  ])
})

test('each field of a health check that the node leaves out comes from the image', () => {
  expect(healthOf({})).toMatchObject({ argv: ['/bin/sh', '-c', 'probe'], timeoutMs: 2000, withinMs: 158_000 })
  expect([0, 120_000].map(healthOf({})!.pauseMs)).toEqual([5000, 8000])
  expect(healthOf({ health: ['own'] })).toMatchObject({ argv: ['own'], withinMs: 158_000 })
  const slower = healthOf({ healthTimes: { intervalMs: 20_000, retries: 1, startPeriodMs: 0 } })
  expect(slower).toMatchObject({ argv: ['/bin/sh', '-c', 'probe'], withinMs: 162_000 })
  expect(healthOf({}, { ...image, Shell: ['bash', '-ec'] })!.argv).toEqual(['bash', '-ec', 'probe'])
})

test('a node or an image can switch the health check off', () => {
  expect(healthOf({ ignoresImageHealth: true })).toBeUndefined()
  expect(healthOf({}, { Healthcheck: { Test: ['NONE'] } })).toBeUndefined()
  expect(healthOf({ health: ['own'] }, { Healthcheck: { Test: ['NONE'] } })!.argv).toEqual(['own'])
})

test.each([
  [1, true],
  [3, false],
])('a check that takes %i s passes within a timeout of 2 s: %s', async (s, passes) => {
  const clock = new Scheduler(seconds(100))
  const exec = () => sleep(clock, seconds(s), new AbortController().signal)
  expect(await clock.run(passesCheck(clock, healthOf({})!, exec))).toBe(passes)
})

test.each([
  ['once it is healthy', true, 75, 75],
  ['after its start period and its retries, if it is never healthy', true, Infinity, 159],
  ['at once, if it has no clients', false, Infinity, 0],
])("a node with its image's health check is ready %s", async (_, serves, healthyAtS, readyAtS) => {
  const clock = new Scheduler(seconds(1000))
  const spec = { argv: [], settings: { entryPoint: 'image' } } as const
  const node = {
    name: 'a',
    address: '10.0.0.1',
    startCheck: findStartCheck(planLifecycle(spec, image), spec, serves),
    exec: () => (clock.now() / 1e9 >= healthyAtS ? Promise.resolve() : Promise.reject(new Error('loading'))),
    start: async () => {},
    readExitCode: async () => undefined,
    readLastLines: async () => [],
  }
  const request = { clock, systemName: 's', nodes: [node], isStart: true, deadlineMs: 60_000, ask: async () => {} }
  await clock.run(awaitReady({ ...request, signal: new AbortController().signal }))
  expect(Math.abs(clock.now() - seconds(readyAtS))).toBeLessThan(milliseconds(1100))
})
