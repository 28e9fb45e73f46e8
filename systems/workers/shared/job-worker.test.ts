import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import type { Effect, JobQueueCall, Json, Key } from '../../../harness/index.ts'
import { type JobQueue, MODES_VARIABLE, wrap } from './job-worker.ts'
import type { WorkerContext } from './program.ts'

beforeAll(() => void vi.stubEnv(MODES_VARIABLE, '{"plain":{}}'))
afterAll(() => void vi.unstubAllEnvs())

/** Adds a job, cancels it and reads its group, with an adapter that gives these answers. */
const useAdapter = async (answers: Readonly<Record<string, unknown>>): Promise<unknown> => {
  const all = { add: 'accepted', cancel: 'removed', inspect: { state: 'gone' }, ...answers }
  const methods = Object.entries(all).map(([name, answer]) => [name, async () => answer])
  const effects: Effect[] = []
  const context = {
    options: { mode: 'plain', 'lease-s': 3 },
    record: (_: Key, type: string, value: Json) =>
      effects.push({ type, value, seq: effects.length + 1, ms: 0, by: 'w1.1' }),
    effects: () => effects,
  } as unknown as WorkerContext
  const worker = await wrap(async () => Object.fromEntries(methods) as JobQueue)(context)
  const caller = { client: 1, signal: new AbortController().signal }
  const invoke = (f: string, value: Json) => worker.invoke({ f, key: 0, value } as JobQueueCall, caller)
  await invoke('add', { job: 1, delayMs: 0, workMs: 0, throws: false })
  await invoke('cancel', { job: 1 })
  return invoke('read', null)
}

test('a read reports the state that the adapter gives', async () => {
  expect(await useAdapter({})).toMatchObject({ states: { 1: 'gone' } })
})

test.each([
  [{ add: undefined }, 'result of add is undefined: expected accepted, duplicate'],
  [{ cancel: true }, 'result of cancel is true: expected removed, cancelled, refused'],
  [{ inspect: { status: 'completed' } }, 'state from inspect is undefined: expected pending'],
  [{ inspect: null }, 'state from inspect is undefined'],
  [{ inspect: { state: 'banana' } }, "state from inspect is 'banana'"],
  [{ inspect: { state: 'completed', attempt: '1' } }, "attempt from inspect is '1'"],
])('the answer %j fails its operation', async (answers, message) => {
  await expect(useAdapter(answers)).rejects.toThrow(message)
})
