/**
 * Runs the watch workload against an in-memory server. A correct server passes, and each bug from a real system is
 * found.
 */

import { describe, expect, test } from 'vitest'
import { unlimited, type Verdict } from '../../checkers/core/checker.ts'
import { seconds } from '../../harness/base/clock.ts'
import type { OptionValues } from '../../harness/index.ts'
import { random, type WatchCall } from '../../harness/index.ts'
import type { Generator } from '../../harness/plugin/generator.ts'
import { phases, stagger, stream, timeLimit } from '../../harness/run/generators/index.ts'
import { simulate } from '../../harness/run/simulate-calls.ts'
import { type WatchBug, WatchServer } from '../testing/watch-server.ts'
import workload from './index.ts'

const THREADS = 5

const record = async (options: OptionValues, bug?: WatchBug) => {
  const defaults = Object.entries(workload.options).map(([name, option]) => [name, option.default])
  const plan = workload.plan({
    random: random(1),
    threads: THREADS,
    options: { ...Object.fromEntries(defaults), ...options },
    claimed: 'linearizable',
    level: 'linearizable',
  })
  const main = stagger(seconds(1 / 50), stream(1), plan.generator as Generator<WatchCall>)
  const history = await simulate<WatchCall>({
    threads: THREADS,
    generator: phases(timeLimit(seconds(60), main), plan.final as Generator<WatchCall>),
    invoke: new WatchServer(bug).invoke,
  })
  return { plan, history }
}

const run = async (options: OptionValues, bug?: WatchBug): Promise<Verdict> => {
  const { plan, history } = await record(options, bug)
  return plan.checkers.watch!(history, unlimited)
}

test.each([true, false])('a watch may name no revision, unless from-now is false: %s', async (fromNow) => {
  const { history } = await record({ 'from-now': fromNow, 'watch-ms': 20 })
  expect(JSON.stringify([...history]).includes('"from":null')).toBe(fromNow)
})

describe('a watch server', () => {
  test.each<OptionValues>([
    {},
    { compact: 5 },
    { progress: true },
    { 'load-ms': 0 },
    { keys: 1, deletes: 0, compact: 5 },
  ])('without bugs passes with the workload options %o', async (options) => {
    expect(await run(options)).toMatchObject({ valid: true })
  })

  test.each([
    ['rewinds', 'out-of-order', {}],
    ['ignores-future', 'before-start', {}],
    ['ignores-future', 'before-start', { 'from-now': false }],
    ['forgets-deletes', 'missing', { compact: 5 }],
    ['goes-silent', 'undelivered', {}],
    ['early-progress', 'after-progress', { progress: true }],
  ] as const)('with the bug %s is reported with the anomaly %s', async (bug, type, options) => {
    const verdict = await run(options, bug)
    const types = verdict.valid === false ? verdict.anomalies.map((anomaly) => anomaly.type) : []
    expect(types).toContain(type)
  })
})
