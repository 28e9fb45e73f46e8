/** Compares the checker with a model queue, and gives it one history for each rule that the model lacks. */
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import type { EventInput } from '../../core/history/history.ts'
import { ModelQueue, type QueueBug, queueBugs } from '../../testing/job-queues.ts'
import { check, judge, toEvents, write } from '../../testing/job-reports.ts'
import { assertWithCoverage, propertyRuns } from '../../testing/runs.ts'
import { listAnomalyTypes } from '../../testing/verdicts.ts'
import type { JobEffect, JobReport, JobRules } from './calls.ts'
import { isGroupSettled } from './jobs.ts'

const choices = (minLength: number, maxLength: number) =>
  fc.array(fc.noBias(fc.nat(100_000)), { minLength, maxLength, size: 'max' })

describe('against a model queue', () => {
  const rules = fc.constantFrom<JobRules>(
    {},
    { concurrency: 1 },
    { concurrency: 2 },
    { ordered: true, concurrency: 1 },
    { unique: true, concurrency: 1 },
  )

  test.each([
    ['short', 3, 60, 400],
    ['long', 40, 1500, 12],
  ])(
    'a correct queue is accepted in %s histories, although claims expire and workers die',
    async (_, jobs, steps, runs) => {
      await fc.assert(
        fc.property(rules, choices(0, steps), (rules, all) => {
          const report = new ModelQueue({ rules, jobs, hasFaults: true }).run(all)
          const verdict = check(toEvents(report, 1))
          expect(verdict.valid === 'unknown' ? verdict.code : verdict.valid).toBeOneOf([true, 'vacuous'])
          expect(isGroupSettled(report)).toBe(true)
        }),
        { numRuns: propertyRuns(runs) },
      )
    },
  )

  test.each(Object.keys(queueBugs) as QueueBug[])(
    'a queue that %s is rejected exactly if the model noticed it',
    async (bug) => {
      const [anomaly, rules] = queueBugs[bug]
      let found = 0
      await assertWithCoverage(
        fc.property(fc.constantFrom(3, 30), choices(20, 200), (jobs, all) => {
          const queue = new ModelQueue({ rules, jobs, hasFaults: false, bug })
          const isFound = judge(queue.run(all)).split(',').includes(anomaly)
          expect(isFound).toBe(queue.noticed.has(anomaly))
          found += Number(isFound)
        }),
        { numRuns: propertyRuns(60) },
        () => expect(found).toBeGreaterThan(0),
      )
    },
  )
})

describe('single rules', () => {
  const stuck = 'add 1, start 1, wait 9000'
  const states = { 1: 'pending' } as const

  test('a pending job is unknown during the grace period, and unfinished after it', () => {
    expect(judge(write(stuck, { states }), 4)).toBe('unknown')
    expect(judge(write(stuck, { states }), 9)).toBe('unfinished')
    expect(isGroupSettled(write(stuck, { states }))).toBe(false)
  })

  test('a pending job is not unfinished while jobs of other groups still succeed', () => {
    const busy = toEvents(write('add 1, wait 8000, start 1, end 1'), 0, 1)
    expect(check([...busy, ...toEvents(write(stuck, { states }), 9)]).valid).toBe('unknown')
  })

  test('a cancelled job must not complete', () => {
    expect(judge(write('add 1, cancel 1, cancelled 1, start 1, end 1, completed 1'))).toBe('changed-outcome')
  })

  test.each([
    ['runs-again', 'add 1, add 2, start 1, end 1', 'true'],
    ['runs-again', 'add 1, start 1, add 2, end 1', 'lost'],
    ['latest-wins', 'add 1, add 2, start 2, end 2', 'true'],
    ['latest-wins', 'add 1, add 2, start 1, end 1', 'lost'],
  ] as const)('with %s, "%s" is %s', (merges, text, expected) => {
    expect(judge(write(`${text}, wait 9000`, { rules: { merges } }), 9)).toBe(expected)
  })

  test('a history is unknown if no job ran, if no read succeeded, or if the journal lacks an acknowledged add', () => {
    const good = write('add 1, start 1, end 1', { states: { 1: 'gone' } })
    const [invoke, ok] = toEvents(write('add 2'), 0)
    expect(judge(good)).toBe('true')
    expect(judge(write('wait 1'))).toBe('unknown')
    expect(check([invoke!, ok!]).valid).toBe('unknown')
    expect(check([invoke!, ok!, ...toEvents(good, 1)]).valid).toBe('unknown')
  })

  test('a report with an unknown state gets no verdict', () => {
    expect(judge(write('add 1, start 1, end 1', { states: { 1: 'fine' as never } }))).toBe('unknown')
  })
})

describe('how jobs end', () => {
  const done = 'add 1, start 1, end 1'
  const withSecond = (text: string, state?: JobReport['states'][string]) =>
    write(`${done}, ${text}, wait 9000`, { states: { 1: 'gone', ...(state && { 2: state }) } })

  test('a job must end even if a client tried to cancel it', () => {
    expect(judge(withSecond('add 2, cancel 2', 'pending'), 9)).toBe('unfinished')
    expect(isGroupSettled(withSecond('add 2, cancel 2', 'pending'))).toBe(false)
    expect(judge(withSecond('add 2, cancel 2', 'gone'), 9)).toBe('true')
    expect(judge(withSecond('add 2, cancel 2', 'failed'), 9)).toBe('true')
  })

  test('a job whose state is missing is read again, even if its handler returned', () => {
    const report = withSecond('add 2, start 2, end 2')
    expect([judge(report, 9), isGroupSettled(report)]).toEqual(['unknown', false])
  })

  test('a job that stays pending after its handler returned is unfinished', () => {
    expect(judge(withSecond('add 2, start 2, end 2', 'pending'), 9)).toBe('unfinished')
  })

  test('a failed job is reported even if the journal lacks its state', () => {
    expect(judge(withSecond('add 2', 'failed'), 9)).toBe('failed')
  })

  test('a job that is completed without a successful run is lost', () => {
    expect(judge(withSecond('add 2', 'completed'), 9)).toBe('lost')
  })

  test('a group that was never read is unknown if an add timed out, but not if it failed', () => {
    const [invoke, ok] = toEvents(write('add 1'), 0, 1)
    const judged = toEvents(withSecond('wait 1'), 1)
    const judgeAdd = (type: 'info' | 'fail') =>
      check([{ ...invoke!, process: 1 }, { ...ok!, process: 1, type }, ...judged]).valid
    expect([judgeAdd('info'), judgeAdd('fail')]).toEqual(['unknown', true])
  })
})

describe('what was not judged', () => {
  const good = write('add 1, start 1, end 1, completed 1', { states: { 1: 'completed' } })
  const change = (type: string, fields: object): JobReport => ({
    ...good,
    effects: good.effects.map((one) =>
      one.type === type ? ({ ...one, value: { ...one.value, ...fields } } as JobEffect) : one,
    ),
  })

  test.each([
    ['start', { attempt: null }],
    ['end', { ok: 'false' }],
    ['end', { start: null }],
    ['state', { state: 'done' }],
    ['state', { attempt: null }],
  ])('an effect %s with %j gets no verdict', (type, fields) => {
    expect(judge(change(type, fields))).toBe('unknown')
  })

  test.each([{ concurrency: null }, { concurrency: 0 }, { merges: null }, { unique: 'no' }, { concurency: 1 }])(
    'a mode with the rules %j gets no verdict',
    (rules) => {
      expect(judge({ ...good, rules: rules as JobRules })).toBe('unknown')
    },
  )

  test('completions count as known only if the library names the attempt', () => {
    expect(check(toEvents(good, 1))).toMatchObject({ valid: true, stats: { knownCompletions: 0 } })
    expect(check(toEvents(change('state', { attempt: 1 }), 1)).stats?.knownCompletions).toBe(1)
  })

  test('a history is unknown if no job started within a lease of its add', () => {
    expect(judge(write('add 1, wait 100, start 1, end 1', { states: good.states }))).toBe('unknown')
  })
})

describe('edge cases', () => {
  const states = { 1: 'gone', 2: 'gone' } as const
  const done = 'add 1, start 1, end 1'
  /** Like `write`, but the library does not accept the jobs in `rejected`. */
  const writeRejecting = (text: string, rejected: readonly number[], rules: JobRules): JobReport => {
    const report = write(text, { rules, states })
    const effects = report.effects.filter(({ type, value }) => type !== 'accepted' || !rejected.includes(value.job))
    return { ...report, effects }
  }

  test('a job that no client added is a phantom', () => {
    expect(judge(write(`${done}, start 2, end 2`, { states }))).toBe('phantom')
  })

  test('a rejection needs a unique key, and a rival that was added earlier and not rejected itself', () => {
    const unique = { unique: true } as const
    const withRival = 'add 1, add 2, duplicate 2, start 1, end 1'
    expect(judge(writeRejecting(withRival, [2], unique))).toBe('true')
    expect(judge(writeRejecting(withRival, [2], {}))).toBe('dropped')
    expect(judge(writeRejecting(`add 2, duplicate 2, ${done}`, [2], unique))).toBe('dropped')
    expect(judge(writeRejecting('add 1, add 2, duplicate 1, duplicate 2', [1, 2], unique))).toBe('dropped')
  })

  test('a job that has started must succeed, even if its add was not acknowledged', () => {
    expect(judge(writeRejecting(`${done}, add 2, start 2`, [2], {}))).toBe('lost')
  })

  test('only the last read counts, and only if it began after the adds', () => {
    const early = write(`${done}, add 2`, { states })
    const [reads, adds] = [toEvents(early, 0).slice(-2), toEvents(early, 0).slice(0, -2)]
    const last = toEvents(write(`${done}, add 2, start 2, end 2`, { states }), 1).slice(-2)
    expect(check([...reads, ...adds]).valid).toBe('unknown')
    expect(check([...reads, ...adds, ...last]).valid).toBe(true)
  })

  test('a proof lists the effects of its jobs, and of no others', () => {
    const text = `${done}, add 2, wait 30, cancelled 2, start 2, end 2, completed 2`
    expect(check(toEvents(write(text, { states }), 1))).toMatchObject({
      anomalies: [
        {
          type: 'changed-outcome',
          reasoning: [
            'effect 4, +0 ms: w1.1 asks the library to add job 2',
            'effect 5, +0 ms: w1.1 learns that job 2 was accepted',
            'effect 6, +30 ms: w1.1 learns that job 2 is cancelled',
            'effect 7, +30 ms: w1.1 starts attempt 1 of job 2',
            'effect 8, +30 ms: w1.1 returns from the run of job 2 that began with effect 7',
            'effect 9, +30 ms: w1.1 learns that job 2 is completed',
            'the read, +30 ms: job 2 is gone',
          ],
        },
      ],
    })
  })

  test('a rule that no group could have broken is not valid', () => {
    const inTurn = `${done}, add 2, start 2, end 2`
    const atOnce = 'add 1, add 2, start 1, end 1, start 2, end 2'
    expect(judge(write(inTurn, { states, rules: { ordered: true } }))).toBe('unknown')
    expect(judge(write(atOnce, { states, rules: { concurrency: 1 } }))).toBe('true')
    const idle = write(atOnce, { states, mode: 'pairs', rules: { concurrency: 2 } })
    expect(judge(idle)).toBe('unknown')
    expect(check([...toEvents(idle, 0), ...toEvents(write(inTurn, { states }), 1, 1)])).toMatchObject({
      valid: true,
      notes: expect.arrayContaining([expect.stringContaining('to test the rule of pairs')]),
    })
  })

  test('a note names repeated runs without a fault, and faults that have met no run', () => {
    const value = { phase: 'inject', episode: 0 }
    const kill: EventInput = { process: 'nemesis', type: 'info', f: 'kill', time: 0, value }
    const findNotes = (text: string, ...faults: readonly EventInput[]) =>
      check([...faults, ...toEvents(write(text, { states }), 1)]).notes
    const twice = `${done}, start 1, end 1`
    expect(findNotes(done)).toBeUndefined()
    expect(findNotes(twice)).toEqual([expect.stringContaining('1 of 2 runs repeated a job')])
    expect(findNotes(twice, kill)).toEqual([expect.stringContaining('no worker died')])
    expect(findNotes('add 1, start 1, wait 200, start 1, end 1', kill)).toBeUndefined()
  })

  test('overlaps and order are not judged after a clock fault', () => {
    const report = write('add 1, add 2, start 2, start 1, end 1, end 2', {
      states,
      rules: { ordered: true, concurrency: 1 },
    })
    const value = { phase: 'inject', episode: 0, effects: { clockShiftMs: 0 } }
    const jump: EventInput = { process: 'nemesis', type: 'info', f: 'clock-jump', time: 0, value }
    expect(judge(report)).toBe('over-limit,out-of-order')
    expect(check([jump, ...toEvents(report, 1)])).toMatchObject({
      valid: true,
      notes: expect.arrayContaining([expect.stringContaining('clock faults')]),
    })
  })
})

describe('what the clients asked for', () => {
  const states = { 1: 'gone', 2: 'gone', 3: 'gone' } as const
  type Call = readonly [f: string, type: 'ok' | 'fail' | 'info', value: object]

  /** Judges a journal with these calls. Only the jobs of successful adds are recorded as accepted. */
  const judgeCalls = (
    calls: readonly Call[],
    text: string,
    more: Partial<JobReport> = {},
    faults: readonly EventInput[] = [],
  ): string => {
    const report = write(text, { states, ...more })
    const isAnswered = (job: number) =>
      !calls.some(([f, type, value]) => f === 'add' && type !== 'ok' && Object(value).job === job)
    const effects = report.effects.filter(({ type, value }) => type !== 'accepted' || isAnswered(value.job))
    const events = calls.flatMap(([f, type, value], nth) =>
      (['invoke', type] as const).map((type) => ({
        process: nth + 1,
        type,
        f,
        key: 0,
        time: 0,
        value,
      })),
    )
    const verdict = check([...faults, ...events, ...toEvents({ ...report, effects }, 9).slice(-2)])
    return verdict.valid === false ? listAnomalyTypes(verdict).join() : String(verdict.valid)
  }
  const add = (job: number, type: Call[1] = 'ok', delayMs = 0): Call => ['add', type, { job, delayMs }]

  test.each([
    ['fail', 'phantom'],
    ['info', 'true'],
  ] as const)('a job that runs after an add with the outcome %s is %s', (type, expected) => {
    expect(judgeCalls([add(1, type)], 'add 1, start 1, end 1')).toBe(expected)
  })

  test.each([
    ['fail', '', 'dropped'],
    ['info', '', 'dropped'],
    ['info', ', start 1, end 1', 'true'],
  ] as const)('a duplicate of an add with the outcome %s%s is %s', (type, rest, expected) => {
    const text = `add 1, add 2, duplicate 2${rest}`
    const verdict = judgeCalls([add(1, type), add(2, 'fail')], text, { rules: { unique: true } })
    expect(verdict.replace('unknown', 'true')).toBe(expected)
  })

  test('a start proves that a job was accepted, also for a unique key and for the order', () => {
    const calls = [add(1, 'info'), add(2)]
    const text = 'add 1, start 1, add 2, start 2, end 1, end 2'
    expect(judgeCalls(calls, text, { rules: { unique: true } })).toBe('not-unique')
    expect(judgeCalls(calls, text, { rules: { ordered: true } })).toBe('out-of-order')
  })

  test('jobs whose adds overlap may run in either order, but not in both', () => {
    const judgeRuns = (runs: string) =>
      judgeCalls([add(1, 'info'), add(2, 'info')], `add 1, add 2, ${runs}`, {
        rules: { ordered: true },
      })
    expect(judgeRuns('start 2, end 2, start 1, end 1')).not.toBe('out-of-order')
    expect(judgeRuns('start 1, start 2, end 2, start 1, end 1')).toBe('out-of-order')
  })

  test.each([
    [500, [], 'true'],
    [480, [], 'ran-early'],
    [0, [['promote', 'ok', { job: 1 }]], 'true'],
    [0, [['promote', 'info', { job: 1 }]], 'true'],
    [0, [['promote', 'fail', { job: 1 }]], 'true'],
    [0, [['promote', 'ok', { job: 2 }]], 'ran-early'],
  ] as const)('a job with a delay of 500 ms that starts after %i ms, with %j, is %s', (ms, more, expected) => {
    expect(judgeCalls([add(1, 'ok', 500), ...more], `add 1, wait ${ms}, start 1, end 1`)).toBe(expected)
  })

  test('a later run under a valid claim shows that a job had not finished', () => {
    const judgeAfter = (ms: number, rules: JobRules) =>
      judgeCalls([add(1), add(2)], `add 1, start 1, end 1, add 2, start 2, end 2, wait ${ms}, start 1, end 1`, {
        rules,
      })
    expect(judgeAfter(0, { ordered: true })).toBe('out-of-order')
    expect(judgeAfter(0, { unique: true })).toBe('not-unique')
    expect(judgeAfter(100, { ordered: true, unique: true })).toBe('unknown')
  })

  test.each([
    [0, 'claimed-twice'],
    [100, 'true'],
  ])('a first attempt that starts %i ms after the second is %s', (ms, expected) => {
    const report = write(`add 1, start 1, end 1, wait ${ms}, start 1, end 1`, { states })
    const effects = report.effects.map((one) =>
      one.type === 'start' ? { ...one, value: { job: 1, attempt: 3 - one.value.attempt } } : one,
    )
    expect(judge({ ...report, effects })).toBe(expected)
  })

  test('a job that is removed before it is due must not run', () => {
    const text = 'add 1, cancel 1, removed 1, wait 500, start 1, end 1'
    expect(judgeCalls([add(1, 'ok', 500)], text)).toBe('ran-after-removal')
  })

  test.each([
    ['start 1, cancel 1, cancelled 1, end 1, start 1', 'ran-after-cancellation'],
    ['start 1, end 1, cancel 1, cancelled 1, start 1', 'true'],
    ['start 1, wait 100, cancel 1, cancelled 1, end 1, start 1', 'true'],
  ])('a cancelled job with "%s" is %s', (text, expected) => {
    expect(judgeCalls([add(1)], `add 1, ${text}`)).toBe(expected)
  })

  test('a pending job is not overdue during its delay, a lease or a shift of the clock', () => {
    const jump = (ms: number): readonly EventInput[] =>
      (['inject', 'injected', 'heal', 'healed'] as const).map((phase, nth) => ({
        process: 'nemesis',
        type: nth % 2 === 0 ? 'invoke' : 'ok',
        f: 'clock-jump',
        time: 0,
        value: { phase, episode: 0, effects: { clockShiftMs: ms } },
      }))
    const judgeStuck = (delayMs: number, leaseMs: number, faults: readonly EventInput[] = []) =>
      judgeCalls([add(1, 'ok', delayMs)], 'add 1, wait 9000', { leaseMs, states: { 1: 'pending' } }, faults)
    expect(judgeStuck(1000, 1000, jump(1000))).toBe('unfinished')
    expect(judgeStuck(5000, 100)).toBe('unknown')
    expect(judgeStuck(0, 5000)).toBe('unknown')
    expect([5000, -5000].map((ms) => judgeStuck(0, 100, jump(ms)))).toEqual(['unknown', 'unknown'])
  })
})
