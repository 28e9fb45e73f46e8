/** Which cases are retried, repeated or left out. The executor is a stub with scripted results. */
import { describe, expect, test } from 'vitest'
import { deriveConclusion, INTERRUPTION } from '../../../results/contracts/outcome.ts'
import { createTestFolder } from '../../../results/testing/folders.ts'
import { EnvironmentError } from '../../base/errors.ts'
import type { RunResult } from '../../executor/executor.ts'
import type { Job } from '../../executor/job.ts'
import { Coverage } from '../../search/loop/coverage.ts'
import { findAt, openWorker } from '../../search/testing/worker.ts'
import type { Case } from './case.ts'
import { type RunnerOptions, runCases } from './runner.ts'
import { makeCase, makeResult } from './testing/cases.ts'
import { TimeBudget } from './time-budget.ts'

const run = async (
  cases: readonly Case[],
  results: readonly RunResult[] | ((job: Job) => RunResult | Promise<RunResult>),
  given: Partial<RunnerOptions> = {},
) => {
  const jobs: Job[] = []
  const lines: string[] = []
  const timeBudget = given.timeBudget ?? new TimeBudget()
  const records = await runCases({
    cases,
    config: { retries: 2, again: 3 },
    executor: {
      backlog: (backend) => (backend === 'sim' ? 2 : 1),
      run: async (job) => {
        jobs.push(job)
        const result = typeof results === 'function' ? await results(job) : results[jobs.length - 1]!
        return { ...result, run: { ...result.run!, ...job.spec } }
      },
    },
    hunt: () => expect.unreachable(),
    signal: new AbortController().signal,
    folder: '/nowhere',
    printLine: (line) => lines.push(line),
    ...given,
    timeBudget,
  })
  timeBudget.close()
  return { records, jobs, lines }
}

const once = { config: { retries: 2, again: 0 } }

describe('an infrastructure failure', () => {
  test('is retried, and reported even if the next run succeeds', async () => {
    const { records, jobs, lines } = await run([makeCase('a')], [makeResult('not-ready'), makeResult('valid')])
    expect(jobs).toHaveLength(2)
    expect(records).toMatchObject([{ result: 'passed', code: 0, retried: ['it is not-ready'], run: 'runs/1' }])
    expect(lines.join('\n')).toMatch(/^starts +a\nretry +a: .*\n.*passed.* a: /)
  })

  test('is an error after the last retry', async () => {
    const { records, jobs } = await run([makeCase('a')], () => makeResult('infrastructure'))
    expect(jobs).toHaveLength(3)
    expect(records).toMatchObject([{ result: 'error', outcome: 'error', code: 253 }])
  })
})

test.each([
  [['violation', 'fault-not-healed'], { result: 'violation', code: 1 }],
  [['not-recovered'], { result: 'unknown', outcome: 'unknown', code: 2 }],
  [['starved-host'], { result: 'unknown', outcome: 'unknown', code: 2 }],
  [['usage'], { result: 'error', code: 254 }],
  [['bug'], { result: 'error', code: 255 }],
] as const)('a run that ends with %j is not retried', async (words, record) => {
  const { records, jobs } = await run([makeCase('a')], [makeResult(...words), makeResult('valid')], once)
  expect([jobs.length, records]).toMatchObject([1, [record]])
})

describe('a violation', () => {
  test('is still reported if its repetitions are valid, and the repetitions are counted', async () => {
    const { records, jobs } = await run(
      [makeCase('a')],
      [makeResult('violation'), makeResult('valid'), makeResult('violation'), makeResult('vacuous')],
    )
    expect(records).toMatchObject([{ result: 'violation', code: 1, again: { violations: 1, runs: 2 } }])
    expect(jobs.map(({ spec }) => spec.seed)).toEqual([7, 7, 7, 7])
  })

  test('is repeated with the following seeds in a simulation, because its own seed would repeat the identical run', async () => {
    const { jobs } = await run([makeCase('a', { backend: 'sim' })], () => makeResult('violation'))
    expect(jobs.map(({ spec }) => spec.seed)).toEqual([7, 8, 9, 10])
  })

  test('passes if it is the expected one, and fails otherwise', async () => {
    const found = await run([makeCase('a', { expect: 'stale-read' })], [makeResult('violation')])
    expect(found.records).toMatchObject([{ result: 'passed', code: 0 }])
    const none = await run([makeCase('a', { expect: '' })], [makeResult('valid')])
    expect(none.records).toMatchObject([{ result: 'error', code: 2 }])
    const other = await run([makeCase('a', { expect: 'lost' })], () => makeResult('violation'))
    expect(other.records).toMatchObject([{ result: 'violation', code: 1 }])
  })
})

describe('the time budget', () => {
  test('skips a case that does not fit, and gives the reason', async () => {
    const cases = [makeCase('long', { timeLimitS: 3600 }), makeCase('short')]
    const { records, jobs } = await run(cases, [makeResult('valid')], {
      timeBudget: new TimeBudget(600_000),
    })
    expect(jobs).toHaveLength(1)
    expect(records).toMatchObject([
      { result: 'not-run', code: 2, says: 'not run: the budget of 600 s was too short' },
      { result: 'passed' },
    ])
  })

  test('stops a running case when it expires, but a violation found by then counts', async () => {
    const stopped = async (result: RunResult, signal = new AbortController().signal) => {
      const timeBudget = new TimeBudget(500)
      const slowly = async (): Promise<RunResult> => {
        await new Promise((resolve) => timeBudget.end.addEventListener('abort', resolve))
        return result
      }
      const quick = makeCase('a', { backend: 'sim', timeLimitS: 0 })
      timeBudget.recordDuration(quick, 1)
      return (await run([quick], slowly, { timeBudget, signal })).records
    }
    expect(await stopped(makeResult('interrupted'))).toMatchObject([
      { result: 'not-run', says: 'stopped: the budget of 0.5 s was over' },
    ])
    expect(await stopped(makeResult('violation', 'interrupted'))).toMatchObject([{ result: 'violation', code: 1 }])
    // If the user has also interrupted, the interrupt takes precedence over the budget.
    const controller = new AbortController()
    const interrupted = stopped(makeResult('interrupted'), controller.signal)
    controller.abort()
    expect(await interrupted).toMatchObject([{ result: 'unknown', code: 130 }])
  })
})

test('an interrupt stops running cases and starts no more', async () => {
  const controller = new AbortController()
  const interrupt = (): RunResult => {
    controller.abort()
    return makeResult('interrupted')
  }
  const { records, jobs } = await run([makeCase('a'), makeCase('b')], interrupt, {
    signal: controller.signal,
  })
  expect(jobs).toHaveLength(1)
  expect(records).toMatchObject([
    { result: 'unknown', outcome: 'interrupted', code: 130 },
    { result: 'not-run', code: 130, says: 'not run: interrupted' },
  ])
})

test('simulations and containers never run at the same time, and keep their order', async () => {
  const now = { docker: 0, sim: 0 }
  const most = { docker: 0, sim: 0, both: 0 }
  const backends = ['sim', 'sim', 'sim', 'docker', 'docker', 'sim'] as const
  const cases = backends.map((backend, seed) => makeCase(`${seed}`, { backend, seed }))
  const { jobs } = await run(cases, async ({ spec }) => {
    const backend = spec.backend as keyof typeof now
    most[backend] = Math.max(most[backend], ++now[backend])
    most.both = Math.max(most.both, Math.min(now.docker, now.sim))
    await new Promise((resolve) => setTimeout(resolve, 5))
    now[backend]--
    return makeResult('valid')
  })
  expect(most).toEqual({ docker: 1, sim: 2, both: 0 })
  expect(jobs.map(({ spec }) => spec.seed)).toEqual([0, 1, 2, 3, 4, 5])
})

describe('a hunt', () => {
  const hunt = { system: 'raft', parameters: {}, options: {}, budgetMs: 60_000 }

  test.each([
    ['passes is searched after the hunt', {}, undefined, ['plan', 'hunt', 'search']],
    ['passes keeps its turn under a budget', {}, 3_600_000, ['plan', 'search', 'hunt']],
    [
      'fails is reported before the hunt',
      { 'request:lose-answer CHARGE': 'CHARGE' },
      undefined,
      ['plan', 'red', 'hunt'],
    ],
  ])('a finding whose plan %s', async (_, repeats, budgetMs, order) => {
    const finding = { ...findAt('CHARGE'), plan: {} as never }
    const { executor } = openWorker({ requests: ['CHARGE'], repeats })
    const events: string[] = []
    const execute = (job: Job) => {
      events.push(job.identifiesBuild ? 'plan' : 'search')
      return executor.run(job, AbortSignal.any([]))
    }
    await run([makeCase('a', finding.run, { finding }), makeCase('b', finding.run, { hunt })], execute, {
      hunt: () => Promise.reject(new EnvironmentError(`${events.push('hunt')}`)),
      onRecord: (_, { outcome }) => void (outcome === 'violation' && events.push('red')),
      timeBudget: new TimeBudget(budgetMs),
      folder: createTestFolder(),
    })
    expect(events.filter((one, nth) => one !== 'search' || events[nth - 1] !== one)).toEqual(order)
  })

  test('runs alone, and its failure does not end the other cases', async () => {
    const events: string[] = []
    const work = async (name: string) => {
      events.push(name)
      await new Promise(setImmediate)
      events.push('end')
    }
    const sim = { backend: 'sim' } as const
    const cases = [makeCase('a', sim), makeCase('b', sim, { hunt }), makeCase('c', sim, { hunt }), makeCase('d', sim)]
    const { records } = await run(cases, () => work('run').then(() => makeResult('valid')), {
      hunt: () => work('hunt').then(() => Promise.reject(new EnvironmentError('no engine'))),
    })
    expect(events).toEqual(['run', 'end', 'hunt', 'end', 'hunt', 'end', 'run', 'end'])
    expect(records.map(({ code }) => code)).toEqual([0, 253, 253, 0])
    expect(records[1]).toMatchObject({ name: 'b', says: expect.stringContaining('no engine') })
  })

  test('that the budget stops while a suspected violation waits is unknown, and says so', async () => {
    const suspicion = { code: 'unconfirmed-violation', message: 'suspected violation: lost' } as const
    const coverage = Object.assign(new Coverage(), { search: { least: { hit: [], missing: [] } } })
    const report = { hunt, coverage, summary: deriveConclusion([INTERRUPTION, suspicion]) }
    const { records } = await run([makeCase('a', {}, { hunt })], [], { hunt: async () => report as never })
    expect(records).toMatchObject([{ result: 'unknown', code: 2, says: expect.stringMatching(/^suspected.*budget/) }])
  })

  test('does not start if its whole time does not fit into the budget', async () => {
    const cases = [makeCase('a', { backend: 'sim', timeLimitS: 1 }, { hunt })]
    const { records } = await run(cases, [], { timeBudget: new TimeBudget(50_000) })
    expect(records).toMatchObject([{ result: 'not-run', code: 2 }])
  })
})
