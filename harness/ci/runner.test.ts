/** What is tried again, what is played again, and what is not begun; with players that answer as they are told. */
import { describe, expect, test } from 'vitest'
import type { StoredFinding } from '../hunt/replay.ts'
import type { Case } from './case.ts'
import type { CiEvent } from './events.ts'
import type { CaseJob } from './play.ts'
import { type RunnerOptions, runCases } from './runner.ts'
import { answerOf, caseOf, requestOf } from './testing/cases.ts'
import { TimeBudget } from './time-budget.ts'
import type { CaseAnswer } from './worker.ts'

const run = async (
  cases: readonly Case[],
  answers: readonly CaseAnswer[] | ((job: CaseJob) => Promise<CaseAnswer>),
  given: Partial<RunnerOptions> = {},
) => {
  const jobs: CaseJob[] = []
  const events: CiEvent[] = []
  const timeBudget = given.timeBudget ?? new TimeBudget()
  const records = await runCases({
    cases,
    config: { retries: 2, again: 3, unfinished: 'unknown' },
    widthFor: (cluster) => (cluster === 'sim' ? 2 : 1),
    signal: new AbortController().signal,
    play: async (job) => {
      jobs.push(job)
      return typeof answers === 'function' ? answers(job) : answers[jobs.length - 1]!
    },
    folder: '/nowhere',
    store: '/nowhere/runs',
    budget: { budgetMs: 1, memoryBytes: 1 },
    emit: (event) => events.push(event),
    ...given,
    timeBudget,
  })
  timeBudget.close()
  return { records, jobs, events }
}

describe('a failure of the environment', () => {
  test('is retried, and reported even if the next run succeeds', async () => {
    const { records, jobs, events } = await run(
      [caseOf('a')],
      [answerOf('environment'), answerOf('valid')],
    )
    expect(jobs).toHaveLength(2)
    expect(records).toMatchObject([
      { result: 'passed', code: 0, retried: ['it is environment'], run: 'runs/1' },
    ])
    expect(events.map(({ event }) => event)).toEqual(['case-begin', 'retry', 'case-end'])
  })

  test('is finally an error', async () => {
    const { records, jobs } = await run([caseOf('a')], async () => answerOf('environment'))
    expect(jobs).toHaveLength(3)
    expect(records).toMatchObject([{ result: 'error', outcome: 'environment', code: 253 }])
  })

  test('is not retried if nothing could start, or after a violation', async () => {
    const none = await run([caseOf('a')], [{ kind: 'environment', message: 'no engine' }])
    expect(none.records).toMatchObject([{ result: 'error', code: 253, says: 'no engine' }])
    const shown = answerOf('violation', { problems: ['a fault was not healed'] })
    const { jobs } = await run([caseOf('a')], [shown, answerOf('valid')], {
      config: { retries: 2, again: 0, unfinished: 'unknown' },
    })
    expect([none.jobs.length, jobs.length]).toEqual([1, 1])
  })
})

describe('a violation', () => {
  test('stands even if repetitions are valid, and they are counted', async () => {
    const { records, jobs } = await run(
      [caseOf('a')],
      [answerOf('violation'), answerOf('valid'), answerOf('violation'), answerOf('valid')],
    )
    expect(records).toMatchObject([
      { result: 'violation', code: 1, again: { violations: 1, runs: 3 } },
    ])
    const [low, high] = records[0]!.again!.interval
    expect([low < 1 / 3, high > 1 / 3]).toEqual([true, true])
    expect(jobs.slice(1).map(({ request }) => request)).toMatchObject(
      Array(3).fill({ planFile: '/nowhere/runs/1/run.json', faults: [], seed: 7 }),
    )
  })

  test('is repeated with the following seeds in a simulation, because its own seed would repeat the identical run', async () => {
    const { jobs } = await run([caseOf('a', { cluster: 'sim' })], async () => answerOf('violation'))
    expect(jobs.map(({ request }) => request.seed)).toEqual([7, 8, 9, 10])
  })

  test('passes if it is the expected one, and fails otherwise', async () => {
    const expecting = (anomaly: string) => [
      caseOf('a', { request: requestOf({ expect: anomaly }) }),
    ]
    const found = await run(expecting('stale-read'), [answerOf('violation')])
    expect(found.records).toMatchObject([{ result: 'passed', outcome: 'violation', code: 0 }])
    const none = await run(expecting(''), [answerOf('valid')])
    expect(none.records).toMatchObject([{ result: 'error', code: 2 }])
    const other = await run(expecting('lost'), async () => answerOf('violation'))
    expect(other.records).toMatchObject([{ result: 'violation', code: 1 }])
  })
})

describe('problems of a run', () => {
  test.each([
    [answerOf('unknown'), { result: 'unknown', outcome: 'unknown', code: 2 }],
    [answerOf('malformed'), { result: 'error', outcome: 'malformed', code: 254 }],
    [
      { kind: 'usage', message: 'no such' },
      { result: 'error', code: 254 },
    ],
    [
      { kind: 'bug', message: 'Error: oh\n    at x.ts' },
      { result: 'error', outcome: 'bug', code: 255, says: 'Error: oh' },
    ],
  ] as const)('%#', async (answer, record) => {
    expect((await run([caseOf('a')], [answer as CaseAnswer])).records).toMatchObject([record])
  })
})

describe('a finding of a fixed bug', () => {
  const found = { violates: { checker: 'linearizable', anomaly: 'stale-read' } }
  const finding = { folder: 'finding', plan: found as StoredFinding['plan'] }
  const playedAgain = async (valid: true | 'unknown') => {
    const checkers = { linearizable: { valid }, stats: { valid: 'unknown' } } as const
    const { records } = await run(
      [caseOf('a', { finding })],
      [answerOf('unknown', { checkers, reason: 'vacuous: no ok read' })],
    )
    return records[0]
  }

  test('passes if its checker finds nothing, although its run is short', async () => {
    expect(await playedAgain(true)).toMatchObject({ code: 0, expected: 'no longer reproduces' })
  })

  test('is unknown if its checker cannot decide', async () => {
    expect(await playedAgain('unknown')).toMatchObject({ result: 'unknown', code: 2 })
  })
})

describe('time', () => {
  test('that does not suffice for a case skips it, with the reason', async () => {
    const long = caseOf('long', { request: requestOf({ timeLimitS: 3600 }) })
    const given = { timeBudget: new TimeBudget(600_000) }
    const { records, jobs } = await run([long, caseOf('short')], [answerOf('valid')], given)
    expect(jobs).toHaveLength(1)
    expect(records).toMatchObject([
      { result: 'not-run', code: 2, says: 'not run: the budget of 600 s was too short' },
      { result: 'passed' },
    ])
  })

  test('may be too short without failing the matrix', async () => {
    const { records } = await run([caseOf('a')], [], {
      timeBudget: new TimeBudget(10),
      config: { retries: 0, again: 0, unfinished: 'pass' },
    })
    expect(records).toMatchObject([{ result: 'not-run', code: 0 }])
  })

  test('that ends during a case stops it; a violation found by then counts', async () => {
    const stopped = async (answer: CaseAnswer, signal = new AbortController().signal) => {
      const timeBudget = new TimeBudget(500)
      const slowly = async (): Promise<CaseAnswer> => {
        await new Promise((resolve) => timeBudget.end.addEventListener('abort', resolve))
        return answer
      }
      const quick = caseOf('a', { cluster: 'sim', request: requestOf({ timeLimitS: 0 }) })
      timeBudget.recordDuration(quick, 1)
      return (await run([quick], slowly, { timeBudget, signal })).records
    }
    expect(await stopped(answerOf('interrupted'))).toMatchObject([
      { result: 'not-run', says: 'stopped: the budget of 0.5 s was over' },
    ])
    expect(await stopped(answerOf('interrupted', { valid: false }))).toMatchObject([
      { result: 'violation', code: 1 },
    ])
    // By the time that it ends the user has interrupted as well: that is what counts.
    const controller = new AbortController()
    const interrupted = stopped(answerOf('interrupted'), controller.signal)
    controller.abort()
    expect(await interrupted).toMatchObject([{ result: 'unknown', code: 130 }])
  })
})

test('an interrupt stops running cases and starts no more', async () => {
  const controller = new AbortController()
  const { records, jobs } = await run(
    [caseOf('a'), caseOf('b')],
    async () => {
      controller.abort()
      return answerOf('interrupted')
    },
    { signal: controller.signal },
  )
  expect(jobs).toHaveLength(1)
  expect(records).toMatchObject([
    { result: 'unknown', outcome: 'interrupted', code: 130 },
    { result: 'not-run', code: 130, says: 'not run: interrupted' },
  ])
})

test('simulations and containers never run at the same time, and keep their order', async () => {
  let now = { docker: 0, own: 0, vm: 0, sim: 0 }
  const most = { docker: 0, own: 0, vm: 0, sim: 0, both: 0 }
  const order: string[] = []
  const cases = ['sim', 'sim', 'sim', 'docker', 'docker', 'sim'].map((cluster, nth) =>
    caseOf(`${nth}`, { cluster: cluster as Case['cluster'], request: requestOf({ seed: nth }) }),
  )
  await run(cases, async ({ cluster, request }) => {
    order.push(`${request.seed}`)
    now = { ...now, [cluster]: now[cluster] + 1 }
    most[cluster] = Math.max(most[cluster], now[cluster])
    most.both = Math.max(most.both, Math.min(now.docker, now.sim))
    await new Promise((resolve) => setTimeout(resolve, 5))
    now = { ...now, [cluster]: now[cluster] - 1 }
    return answerOf('valid')
  })
  expect(most).toEqual({ docker: 1, own: 0, vm: 0, sim: 2, both: 0 })
  expect(order).toEqual(['0', '1', '2', '3', '4', '5'])
})
