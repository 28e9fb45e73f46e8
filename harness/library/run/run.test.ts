/** Tests the built `runTest` and its siblings, because it starts child processes. */
import { existsSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { expect, test } from 'vitest'
import { createTestFolder } from '../../../results/testing/folders.ts'
import { withoutIsolation } from '../../testing/built.ts'
import { readGuideSection, runGuideStep } from '../../testing/guide.ts'
import type { RunEvent } from './events.ts'

const root = join(import.meta.dirname, '../../..')
const built = pathToFileURL(join(root, 'dist/packed/harness/library/run/index.js')).href
const { replay, RunError, runTest } = (await import(/* @vite-ignore */ built)) as typeof import('./index.ts')

const folder = createTestFolder()

test('the whole runs of docs/guides/library.md pass, and their processes end by themselves', async () => {
  mkdirSync(join(folder, 'node_modules'))
  symlinkSync(root, join(folder, 'node_modules/schism'))
  const steps = readGuideSection('guides/library.md', 'Whole runs')
  expect(steps).toHaveLength(4)
  // The tests below give their runs child processes.
  for (const step of steps) await withoutIsolation(() => runGuideStep(step, folder))
})

test('an aborted run heals its fault, and rejects with the violation that it has shown so far', async () => {
  const controller = new AbortController()
  const events: RunEvent[] = []
  const error = await runTest({
    system: 'raft',
    options: { bug: 'RA4' },
    backend: 'sim',
    faults: ['slow'],
    nodes: 3,
    timeLimit: '1h',
    rate: 50,
    seed: 1,
    store: pathToFileURL(join(folder, 'aborted')),
    signal: controller.signal,
    onEvent: (event) => {
      events.push(event)
      if (event.type === 'fault-injected') controller.abort()
    },
  }).catch((thrown: unknown) => thrown)
  if (!(error instanceof RunError)) return expect.unreachable('the call has passed')
  const { report = '', ...result } = error.result
  expect(result).toMatchObject({ passed: false, outcome: 'violation' })
  expect(result.reasons.map(({ code }) => code)).toContain('interrupted')
  expect(error.message).toContain('the operations that prove it')
  expect(error.message).toContain(report)
  expect(existsSync(report) && report.startsWith(join(folder, 'aborted'))).toBe(true)
  const count = (type: RunEvent['type']) => events.filter((event) => event.type === type).length
  expect(count('fault-healed')).toBe(count('fault-injected'))
  expect(events.at(-1)).toEqual({ type: 'run-end', seed: 1, outcome: 'violation' })
})

test('a call without a verdict does not pass, even if it expects a violation', async () => {
  const options = { system: 'raft', expect: 'violation', signal: AbortSignal.abort() } as const
  await expect(runTest(options)).rejects.toThrow(RunError)
  const result = await runTest({ ...options, reject: false })
  expect(result).toMatchObject({ passed: false, outcome: 'interrupted' })
  await expect(replay(result)).rejects.toThrow('replay: expected the path of a run')
})

test("a system file that prints and exits does not affect the caller's process", async () => {
  const system = join(folder, 'rude.mjs')
  writeFileSync(system, 'console.log(process.env.GREETING)\nprocess.exit(0); export default {}\n')
  const events: RunEvent[] = []
  const onEvent = (event: RunEvent) => events.push(event)
  const result = await runTest({ system, env: { GREETING: 'hello' }, onEvent, reject: false })
  expect(result).toMatchObject({ passed: false, outcome: 'error', reasons: [{ code: 'run-lost' }] })
  expect(events).toEqual([{ type: 'output', message: 'hello' }])
})

test('an invalid option rejects with a one-line error, even with reject: false', async () => {
  await expect(runTest({ system: 'raft', nodes: 0, reject: false })).rejects.toMatchObject({
    name: 'UsageError',
    message: 'runTest: nodes: expected an integer from 1 to 5000, found 0',
  })
  const system = { ready: () => {} } as never
  await expect(runTest({ system })).rejects.toThrow('by the path or URL of its file')
})
