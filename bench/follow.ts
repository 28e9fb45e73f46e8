/**
 * Measures the overhead of `--stop-on-violation` in a real-time run: CPU time, and the event loop delay of the thread
 * that appends events. `npm run bench -- follow [EVENTS AT THE START] [SECONDS]`
 */
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { monitorEventLoopDelay } from 'node:perf_hooks'
import { setTimeout as delay } from 'node:timers/promises'
import { follow } from '../harness/judge/growing/follow.ts'
import { DEFAULT_CHECK_LIMITS as limits } from '../harness/judge/limits.ts'
import { HistoryLog } from '../results/store.ts'
import { formatTable, startCpuClock } from './measure.ts'

const [events = 200_000, seconds = 20] = process.argv.slice(3).map(Number)

const measure = async (path: string, isChecked: boolean) => {
  const log = new HistoryLog(path)
  let index = 0
  const appendWriteAndRead = (): void => {
    const call = { process: 0, key: Math.floor(index / 400), value: index }
    for (const f of ['write', 'read'])
      for (const type of ['invoke', 'ok'] as const) log.append({ ...call, f, type, time: index * 1000, index: index++ })
  }
  while (index < events) appendWriteAndRead()
  log.flush()
  const clients = setInterval(() => {
    appendWriteAndRead()
    log.flush()
  }, 4)
  const delays = monitorEventLoopDelay({ resolution: 1 })
  const cpuSeconds = startCpuClock()
  let checks = 0
  delays.enable()
  const signal = AbortSignal.timeout(seconds * 1000)
  if (isChecked)
    await follow({
      input: { path },
      limits,
      reportMode: 'verdict',
      signal,
      onCheck: () => checks++,
    })
  else await delay(seconds * 1000)
  delays.disable()
  clearInterval(clients)
  log.close()
  const delaysMs = [50, 99].map((percent) => delays.percentile(percent) / 1e6)
  return [checks, (100 * cpuSeconds()) / seconds, (index - events) / seconds, ...delaysMs]
}

using folder = mkdtempDisposableSync(join(tmpdir(), 'schism-follow-bench-'))
const rows = [
  ['alone', ...(await measure(join(folder.path, 'alone.jsonl'), false))],
  ['checked', ...(await measure(join(folder.path, 'checked.jsonl'), true))],
]
console.log(formatTable(['', 'checks', '% of a core', 'events/s', 'p50 delay ms', 'p99 delay ms'], rows))
