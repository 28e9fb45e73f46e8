/** Checks each key of a history separately and combines the verdicts. */
import type { Anomaly, Checker, Limits, Stats, UnknownCode, Verdict } from '../core/checker.ts'
import type { History, Key } from '../core/history/history.ts'
import { splitByKey } from './split-by-key.ts'

/** The maximum number of keys reported per anomaly type, and for unknown verdicts. */
const MAX_KEYS_SHOWN = 10

/**
 * Returns the worst verdict over all keys. The keys share one set of limits; violations found before a limit is hit are
 * still reported. Keys that were never read (`vacuous`) make the verdict unknown only if every key is vacuous.
 */
export const checkEachKey = (history: History, limits: Limits, check: Checker): Verdict => {
  const verdicts = new VerdictCombiner()
  for (const { key, history: part } of splitByKey(history)) {
    const stopReason = limits.exceeded(0)
    if (stopReason !== undefined) return verdicts.combine(stopReason)
    verdicts.add(key, check(part, limits))
  }
  return verdicts.combine()
}

class VerdictCombiner {
  private keys = 0
  private readonly stats = new Map<string, number>()
  private readonly anomalies = new Map<string, Anomaly[]>()
  private readonly reasons: string[] = []
  private readonly vacuous: string[] = []
  /** The first `UnknownCode` that any key reported, other than `vacuous`. */
  private code: UnknownCode | undefined

  add(key: Key | undefined, verdict: Verdict): void {
    const name = key === undefined ? 'without a key' : `key ${key}`
    this.keys++
    this.addStats(verdict.stats ?? {})
    if (verdict.valid === 'unknown')
      (verdict.code === 'vacuous' ? this.vacuous : this.reasons).push(`${name}: ${verdict.reason}`)
    if (verdict.valid === 'unknown' && verdict.code !== 'vacuous') this.code ??= verdict.code
    if (verdict.valid !== false) return
    for (const anomaly of verdict.anomalies) {
      const known = this.anomalies.get(anomaly.type) ?? []
      this.anomalies.set(anomaly.type, known)
      if (known.length < MAX_KEYS_SHOWN) known.push({ ...anomaly, summary: `${name}: ${anomaly.summary}` })
    }
  }

  /**
   * Returns the combined verdict.
   * @param stopReason set if a limit was exceeded before all keys were checked
   */
  combine(stopReason?: string): Verdict {
    const { keys, vacuous } = this
    const stats = { keys, ...Object.fromEntries(this.stats), unjudgedKeys: vacuous.length }
    const [first, ...rest] = [...this.anomalies.values()].flat()
    if (first !== undefined) return { valid: false, anomalies: [first, ...rest], stats }
    const isVacuous = vacuous.length === keys && stopReason === undefined
    const reasons = isVacuous ? vacuous : this.reasons
    if (reasons.length === 0 && stopReason === undefined) return { valid: true, stats }
    const more = reasons.length > MAX_KEYS_SHOWN ? [`and ${reasons.length - MAX_KEYS_SHOWN} more keys`] : []
    const after = stopReason === undefined ? [] : [`${stopReason}, after ${keys} keys`]
    const reason = [...after, ...reasons.slice(0, MAX_KEYS_SHOWN), ...more].join('; ')
    const code = isVacuous ? 'vacuous' : this.code
    return { valid: 'unknown', reason, stats, ...(code === undefined ? {} : { code }) }
  }

  /** Sums the counters. Strings and dotted names (`stableMs.p99`) describe a single key and are dropped. */
  private addStats(stats: Stats): void {
    for (const [name, value] of Object.entries(stats))
      if (typeof value === 'number' && !name.includes('.')) this.stats.set(name, (this.stats.get(name) ?? 0) + value)
  }
}
