/** The workload against a watch server in memory: a correct one passes, and each mistake of a real system is found. */

import { describe, expect, test } from 'vitest'
import { unlimited, type Verdict } from '../../checkers/checker.ts'
import { seconds } from '../../harness/clock.ts'
import { phases, stagger, stream, timeLimit } from '../../harness/generators/index.ts'
import type { OptionValues } from '../../harness/index.ts'
import {
  random,
  type WatchCall,
  type WatchedChange,
  type WatchNotice,
} from '../../harness/index.ts'
import type { Generator } from '../../harness/plugin/generator.ts'
import { type Reaction, simulate } from '../../harness/testing/simulate.ts'
import workload from './index.ts'

type Mistake = 'rewinds' | 'ignores-future' | 'forgets-deletes' | 'goes-silent' | 'early-progress'

const THREADS = 5

class Server {
  private readonly log: (readonly [revision: number, changes: readonly WatchedChange[]])[] = []
  private readonly keys = new Set<string>()
  private revision = 1
  private compacted = 0
  /** By client: the first revision that its watch reports next. */
  private readonly watches = new Map<number, { start: number; next: number; calls: number }>()

  constructor(private readonly mistake?: Mistake) {}

  readonly invoke = (call: WatchCall, client: number): Reaction<WatchCall> => {
    switch (call.f) {
      case 'write': {
        const changes = call.value.changes.filter(([key, to]) => to !== null || this.keys.has(key))
        for (const [key, to] of changes) this.keys[to === null ? 'delete' : 'add'](key)
        if (changes.length === 0) return { afterMs: 1, value: { changes } }
        this.log.push([++this.revision, changes])
        return { afterMs: 1, value: { changes, revision: this.revision } }
      }
      case 'read':
        return { afterMs: 1, value: this.revision }
      case 'compact':
        this.compacted = call.value
        return { afterMs: 1 }
      case 'load':
        this.revision += 100
        return { afterMs: call.value }
      case 'watch':
        return { afterMs: call.value.forMs, value: this.watch(call.value, client) }
    }
  }

  private watch(asked: (WatchCall & { f: 'watch' })['value'], client: number) {
    const { mistake, compacted } = this
    if (asked.from !== undefined) {
      const start = asked.from ?? this.revision + 1
      this.watches.set(client, { start, next: start, calls: 0 })
    }
    const watch = this.watches.get(client)!
    const from = watch.next
    if (from < compacted) return { ...asked, from, notices: [], compacted }
    const isOld = ++watch.calls === 5
    const isSilent = mistake === 'goes-silent' && watch.calls > 1
    const start =
      (mistake === 'rewinds' && isOld) || (mistake === 'ignores-future' && from > this.revision + 1)
        ? compacted
        : from
    const notices: WatchNotice[] = this.log
      .filter(([revision]) => revision >= start && !isSilent)
      .map(([revision, changes]) => [
        revision,
        mistake === 'forgets-deletes' && revision === compacted
          ? changes.filter(([, to]) => to !== null)
          : changes,
      ])
    const last = notices.at(-1)?.[0] ?? 0
    watch.next = Math.max(from, last + 1)
    if (asked.progress) notices.splice(mistake === 'early-progress' ? 0 : notices.length, 0, [last])
    return { ...asked, start: watch.start, from, notices }
  }
}

const run = async (options: OptionValues, mistake?: Mistake): Promise<Verdict> => {
  const defaults = Object.entries(workload.options).map(([name, option]) => [name, option.default])
  const plan = workload.plan({
    random: random(1),
    threads: THREADS,
    options: { ...Object.fromEntries(defaults), ...options },
    claimed: 'linearizable',
  })
  const main = stagger(seconds(1 / 50), stream(1), plan.generator as Generator<WatchCall>)
  const history = await simulate<WatchCall>({
    threads: THREADS,
    generator: phases(timeLimit(seconds(60), main), plan.final as Generator<WatchCall>),
    invoke: new Server(mistake).invoke,
  })
  return plan.checkers.watch!(history, unlimited)
}

describe('a watch server', () => {
  test.each<OptionValues>([
    {},
    { compact: 5 },
    { progress: true },
    { 'load-ms': 0 },
    { keys: 1, deletes: 0, compact: 5 },
  ])('that is correct passes with %o', async (options) => {
    expect(await run(options)).toMatchObject({ valid: true })
  })

  test.each([
    ['rewinds', 'out-of-order', {}],
    ['ignores-future', 'before-start', {}],
    ['forgets-deletes', 'missing', { compact: 5 }],
    ['goes-silent', 'undelivered', {}],
    ['early-progress', 'after-progress', { progress: true }],
  ] as const)('that %s violates its promise: %s', async (mistake, type, options) => {
    const verdict = await run(options, mistake)
    const types = verdict.valid === false ? verdict.anomalies.map((anomaly) => anomaly.type) : []
    expect(types).toContain(type)
  })
})
