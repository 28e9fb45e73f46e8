/** The checkers and final reads of the register workloads, for each level of `promiseLevelsByWorkload.registers`. */
import type { HistoryEvent } from '../../checkers/core/history/history.ts'
import { configureModel, type Model } from '../../checkers/core/model.ts'
import { withMainRule } from '../../checkers/core/rule.ts'
import { implies, isSessionGuarantee, parseStalenessBound } from '../../checkers/shared/promises.ts'
import { linearizable } from '../../checkers/strong-consistency/linearizable/index.ts'
import { linearizableWrites } from '../../checkers/strong-consistency/linearizable/writes.ts'
import { sequential } from '../../checkers/strong-consistency/sequential/index.ts'
import { boundedStaleness } from '../../checkers/weak-consistency/bounded-staleness/index.ts'
import causalConvergence from '../../checkers/weak-consistency/causal-convergence.ts'
import consistentPrefix from '../../checkers/weak-consistency/consistent-prefix.ts'
import { createEventualChecker } from '../../checkers/weak-consistency/eventual/index.ts'
import readAfterWrite from '../../checkers/weak-consistency/read-after-write.ts'
import { withLevelFallback } from '../../checkers/weak-consistency/spectrum/at-level.ts'
import { levels } from '../../checkers/weak-consistency/spectrum/levels.ts'
import type { Checker, Key, Plan, RegisterCall } from '../../harness/index.ts'
import { milliseconds, readKeys, untilAgreed } from '../../harness/run/generators/index.ts'
import { listReadCalls } from './keys.ts'
import type { promiseLevelsByWorkload } from './promise-table.ts'

export type RegisterLevel = keyof typeof promiseLevelsByWorkload.registers

/**
 * Returns the checkers for a level. Every level also requires that writes reach all replicas. Except under a session
 * guarantee, the replicas must converge without losing an acknowledged write.
 */
export const selectRegisterCheckers = (
  { level, claimed }: { readonly level: RegisterLevel; readonly claimed: string },
  model: Model,
): Readonly<Record<string, Checker>> => {
  // If written values repeat, a level's checker may return unknown. `atLevel` then infers the verdict from stronger and
  // weaker levels.
  const withFallback = (name: string, check: Checker | string) => ({
    [name]: withLevelFallback(name, check as Checker, model),
  })
  if (isSessionGuarantee(level)) {
    const { plugin } = levels.find(({ name }) => name === level)!
    const check = skipVagueRefusals(model, (one) => plugin.against(one) as Checker)
    return {
      ...withFallback(level, withMainRule(level === 'causal-memory' ? 'causal' : level, check)),
      replication: createEventualChecker({ order: 'any', mayDisagree: true }),
    }
  }
  const eventual = createEventualChecker({ order: findWriteOrder(level) })
  const writes = model.registers?.cas ? { 'linearizable-writes': linearizableWrites(model) } : {}
  switch (level) {
    case 'linearizable':
      return { linearizable: linearizable(model) }
    case 'ordered-sequential':
      return { ...withFallback('sequential', sequential(model)), eventual, ...writes }
    case 'sequential':
      return { ...withFallback('sequential', sequential(model)), eventual }
    case 'causal':
      return { ...withFallback('causal-convergence', causalConvergence.against(model)), eventual }
    case 'linearizable-writes':
      return { eventual, ...writes }
    case 'consistent-prefix':
      return { ...withFallback('consistent-prefix', consistentPrefix.against(model)), eventual }
    case 'read-after-write':
      return { 'read-after-write': readAfterWrite.check, eventual }
    case 'bounded-staleness': {
      const check = skipVagueRefusals(model, (one) => boundedStaleness(parseStalenessBound(claimed) ?? {}, one))
      return { ...withFallback(level, withMainRule('too-stale', check)), eventual }
    }
    case 'eventual':
      return { eventual }
  }
}

/**
 * For the levels that speak only of the values that clients get. A refused compare-and-set may not say what it found,
 * as in Maelstrom. Such a refusal is no read, so it must not leave the run without a verdict.
 */
const skipVagueRefusals = (model: Model, create: (model: Model) => Checker): Checker => {
  const check = create(model)
  if (!model.registers?.cas) return check
  const withoutRefusals = create(configureModel(model, { failedCas: 'drop' }))
  return Object.assign<Checker, Checker>((history, limits) => {
    const verdict = check(history, limits)
    return verdict.valid === 'unknown' ? withoutRefusals(history, limits) : verdict
  }, check)
}

/**
 * Returns which earlier writes a write must supersede: all writes that completed before it (`realtime`), or only the
 * writes that its process has seen (`session`).
 */
const findWriteOrder = (level: RegisterLevel) => (implies(level, 'linearizable-writes') ? 'realtime' : 'session')

/** Reads every key at every node. If the level lets reads lag, keys are read again until they are up to date. */
export const planFinalReads = <C extends RegisterCall>(
  level: RegisterLevel,
  settleMs: number,
): Pick<Plan<C>, 'final' | 'observe'> => {
  if (level === 'linearizable') return { final: (keys) => readKeys(listReadCalls(keys) as C[]) }
  const overwritten = new OverwrittenValues(findWriteOrder(level))
  const mayDisagree = isSessionGuarantee(level)
  return {
    observe: (event) => overwritten.observe(event),
    final: (keys) =>
      untilAgreed<C>({
        reads: listReadCalls(keys) as C[],
        seen: (value) => String(mayDisagree ? value === null : value),
        countMissing: (value, key) => (overwritten.has(key, value) && (!mayDisagree || value === null) ? 1 : 0),
        withinNs: milliseconds(settleMs),
        readRound: readKeys,
      }),
  }
}

/**
 * Tracks the values that acknowledged writes have overwritten. A replica that returns one is lagging or has lost a
 * write, so the final reads retry it.
 *
 * When a write is invoked, the values known at that moment are recorded. If the write is acknowledged, they become
 * overwritten. For example, if write 1 completes before write 2 is invoked, and write 2 completes, then 1 and the
 * initial null are overwritten. If the two writes overlap, neither overwrites the other. With the order `session`, a
 * write only overwrites values that its own process has read or written.
 */
class OverwrittenValues {
  private readonly overwrittenByKey = new Map<Key | undefined, Set<unknown>>()
  /**
   * The values that the next write would overwrite, for each key. With the order `session`, each process has its own
   * entry per key.
   */
  private readonly known = new Map<string, Set<unknown>>()
  /** By process: the values that its pending write will overwrite if it is acknowledged. */
  private readonly replacing = new Map<unknown, readonly unknown[]>()

  constructor(private readonly order: 'realtime' | 'session') {}

  has(key: Key | undefined, value: unknown): boolean {
    return this.overwrittenByKey.get(key)?.has(value) ?? false
  }

  observe(event: HistoryEvent<RegisterCall>): void {
    const { type, process, key } = event
    const scope = this.order === 'session' ? `${process} ${key}` : String(key)
    const known = this.known.getOrInsertComputed(scope, () => new Set())
    if (type === 'invoke') this.replacing.set(process, event.f === 'read' ? [] : [...known])
    if (type === 'fail' && event.f === 'cas' && event.value.length === 3) known.add(event.value[2])
    if (type !== 'ok') return
    const value = event.f === 'cas' ? event.value[1] : event.value
    if (event.f !== 'read') {
      const overwritten = this.overwrittenByKey.getOrInsertComputed(key, () => new Set([null]))
      for (const earlier of this.replacing.get(process) ?? []) {
        overwritten.add(earlier)
        known.delete(earlier)
      }
      if (event.f === 'cas') overwritten.add(event.value[0])
      overwritten.delete(value)
    }
    known.add(value)
  }
}
