/**
 * Measures the controller's overhead: operations per second with a no-op client, while the history is written to disk
 * as in a real run. The baseline calls the same client in a bare loop.
 *
 *   npm run bench -- interpreter
 */
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Call } from '../checkers/core/history/history.ts'
import { monotonicMs, realClock, seconds } from '../harness/base/clock.ts'
import { Recorder } from '../harness/base/recorder.ts'
import type { Client } from '../harness/plugin/client.ts'
import { limit, mix, repeat, stream, timeLimit } from '../harness/run/generators/index.ts'
import { Interpreter } from '../harness/run/interpreter.ts'
import { files, HistoryLog } from '../results/store.ts'
import { formatTable, median } from './measure.ts'

const OPERATIONS = 300_000
const ROUNDS = 5
const THREADS = [1, 5, 64, 1000]

const client: Client = { invoke: async ({ value }) => value, close: async () => {} }

const measureController = async (threads: number): Promise<number> => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'schism-bench-'))
  const clock = realClock()
  const recorder = new Recorder({
    clock,
    log: new HistoryLog(join(folder.path, files.history)),
    onEvent: () => {},
    onWriteError: (error) => {
      throw error
    },
  })
  const interpreter = new Interpreter<Call>({
    threads,
    clock,
    open: async () => client,
    nodeOf: (thread) => `n${(thread % 5) + 1}`,
    safe: new Set(),
    timeoutMs: 5000,
    record: (event) => recorder.record(event),
  })
  const calls = mix<Call>(stream(1), [repeat({ f: 'read', value: null }), repeat({ f: 'write', value: 42 })])
  const generator = timeLimit(seconds(600), limit(OPERATIONS, calls))
  const begun = monotonicMs()
  await interpreter.run(generator, new AbortController().signal)
  recorder.close()
  return OPERATIONS / ((monotonicMs() - begun) / 1000)
}

const measureBareLoop = async (threads: number): Promise<number> => {
  let left = OPERATIONS
  const begun = monotonicMs()
  const loop = async (): Promise<void> => {
    const { signal } = new AbortController()
    while (left-- > 0) await client.invoke({ f: 'read', value: null }, signal)
  }
  await Promise.all(Array.from({ length: threads }, loop))
  return OPERATIONS / ((monotonicMs() - begun) / 1000)
}

const rows = []
for (const threads of THREADS) {
  const controllerRates: number[] = []
  const bareRates: number[] = []
  for (let round = 0; round < ROUNDS; round++) {
    controllerRates.push(await measureController(threads))
    bareRates.push(await measureBareLoop(threads))
  }
  rows.push([
    threads,
    median(controllerRates),
    1e6 / median(controllerRates),
    median(bareRates),
    median(controllerRates) / median(bareRates),
  ])
}
console.log(formatTable(['clients', 'controller ops/s', 'µs/op', 'bare loop ops/s', 'ratio'], rows))
