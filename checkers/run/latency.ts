/**
 * Measures latency quantiles for each kind of operation and outcome, before, during and after the faults. An operation
 * counts for the phase in which it was invoked. Also measures completions per second. This checker never reports a
 * violation; the verdict is unknown if the history has no timestamps.
 *
 * Jepsen draws these as `latency-graph` and `rate-graph`. Quantiles are by nearest rank. O(n log n).
 */
import type { Checker, CheckerPlugin, Stats } from '../core/checker.ts'
import { type History, INVOKE, NEMESIS, NONE } from '../core/history/history.ts'
import { defineChecker } from '../shared/define-checker.ts'
import { faultPhases, findFaultWindows, findWindowAt } from '../shared/fault-windows.ts'
import type { ResourceMeter } from '../shared/limits.ts'
import { roundToThousandths, summarizeQuantiles } from '../shared/quantiles.ts'

export const latencyChecker: Checker = defineChecker('latency', (history, meter) => {
  if (!history.timed) return { valid: 'unknown', reason: 'latencies need times, and the events have none' }
  const samples = collectLatencies(history, meter)
  const stats: Record<string, number | string> = { ...measureRates(history) }
  const slotsPerF = faultPhases.length * outcomes.length
  history.fs.forEach((f, at) => {
    for (let slot = 0; slot < slotsPerF; slot++) {
      const values = samples[at * slotsPerF + slot]!
      const phase = faultPhases[slot % faultPhases.length]!
      const outcome = outcomes[Math.floor(slot / faultPhases.length)]!
      if (values.length > 0) stats[`count.${f}.${outcome}.${phase}`] = values.length
      Object.assign(stats, summarizeQuantiles(`latencyMs.${f}.${outcome}.${phase}`, values))
      meter.poll()
    }
  })
  return { valid: true, stats }
})

const outcomes: readonly string[] = ['invoke', 'ok', 'fail', 'info']

/** Latencies in ms by kind of operation, outcome and fault phase. */
const collectLatencies = (history: History, meter: ResourceMeter): readonly (readonly number[])[] => {
  const { type, process, f, partner, time } = history.columns
  const windows = findFaultWindows(history)
  const slotsPerF = faultPhases.length * outcomes.length
  const samples = Array.from({ length: history.fs.length * slotsPerF }, (): number[] => [])
  let window = 0
  for (let position = 0; position < history.length; position++) {
    meter.step()
    const completion = partner[position]!
    if (type[position] !== INVOKE || process[position] === NEMESIS || completion === NONE) continue
    window = findWindowAt(windows, time[position]!, window)
    const phase = faultPhases.indexOf(windows[window]!.phase)
    const slot = f[position]! * slotsPerF + type[completion]! * faultPhases.length + phase
    samples[slot]!.push((time[completion]! - time[position]!) / 1e6)
    meter.bytes += 8
  }
  return samples
}

/** Completions per second for each outcome: the average over the history, and the peak. */
const measureRates = (history: History): Stats => {
  const { type, process, time } = history.columns
  const { length } = history
  const seconds = (time[length - 1]! - time[0]!) / 1e9
  const numbers: Record<string, number> = {}
  outcomes.forEach((outcome, code) => {
    if (code === INVOKE) return
    let all = 0
    let peak = 0
    let current = -1
    let inSecond = 0
    for (let position = 0; position < length; position++) {
      if (type[position] !== code || process[position] === NEMESIS) continue
      const second = Math.floor(time[position]! / 1e9)
      inSecond = second === current ? inSecond + 1 : 1
      current = second
      peak = Math.max(peak, inSecond)
      all++
    }
    if (all === 0) return
    if (seconds > 0) numbers[`perSecond.${outcome}`] = roundToThousandths(all / seconds)
    numbers[`perSecond.${outcome}.max`] = peak
  })
  return numbers
}

export default {
  summary: 'latencies and rates by operation and outcome, before, during and after faults',
  check: latencyChecker,
} satisfies CheckerPlugin
