import { describe, expect, test } from 'vitest'
import { History } from '../../checkers/core/history/history.ts'
import { conclusionFromReason, deriveConclusion, type ReasonCode, reasonCodes } from '../contracts/outcome.ts'
import type { VerdictRecord } from '../contracts/run.ts'
import { buildReportInput } from './findings.ts'
import { buildVerdictOverview, summarizeLevels } from './first-screen.ts'
import { consoleReport } from './render/console.ts'
import { type Sample, sampleRun } from './sample.test-helper.ts'

const register = sampleRun('register')
const set = sampleRun('set')

const findings = ({ run, verdict, history }: Sample, change: Partial<VerdictRecord> = {}) =>
  buildReportInput(run, { ...verdict, ...change }, history)

const screen = (sample: Sample, change: Partial<VerdictRecord> = {}) =>
  buildVerdictOverview(findings(sample, change), () => [{ node: 'n1', number: 1, text: 'the last words' }])

describe('advice', () => {
  const adviceFor = (code: ReasonCode, message = 'a reason') =>
    screen(register, conclusionFromReason(code, message)).advice

  test.each([
    ['out-of-time', /--check-timeout 10m/],
    ['out-of-memory', /--memory 8GB/],
    ['no-final-reads', /--operation-timeout/],
    ['duplicate-writes', /values=unique/],
    ['too-few-operations', /errors below/],
    ['fault-without-effect', /schism doctor/],
  ] as const)('for %s says what to do', (code, advice) => {
    expect(adviceFor(code).join('\n')).toMatch(advice)
  })

  test('depends on the reason code, not on the message, and so does the verdict in the headline', () => {
    const messages = ['out of time', 'the fault kill #1 had no effect', 'n1 does not build', '']
    for (const code of reasonCodes) {
      const screens = messages.map((message) => screen(register, conclusionFromReason(code, message)))
      const told = screens.map(({ advice, headline, outcome }) => [advice, headline.word, outcome])
      expect(told).toEqual(Array(messages.length).fill(told[0]))
    }
  })

  test('is absent for a decided run and for a reason without a remedy', () => {
    expect(adviceFor('undecided')).toEqual([])
    expect(screen(register).advice).toEqual([])
    expect(screen(set).advice).toEqual([])
  })

  test('quotes the run ID literally, even if it contains $ patterns', () => {
    const run = { ...register.run, id: '$& $1' }
    const [advice] = screen({ ...register, run }, conclusionFromReason('out-of-time', '')).advice
    expect(advice).toContain("npx schism check '$& $1' --check-timeout")
  })
})

test('the first screen lists undecided checkers separately from harness errors', () => {
  const told = deriveConclusion([
    { code: 'vacuous', message: 'nothing', checker: 'stats' },
    { code: 'not-ready', message: 'n1 ended' },
  ])
  expect(screen(register, told)).toMatchObject({
    reasons: ['stats: nothing'],
    problems: ['n1 ended'],
  })
})

test('the last log lines are shown only after a harness failure', () => {
  const failed = screen(register, conclusionFromReason('not-ready', 'n1 ended'))
  expect(failed.lastLines.map(({ text }) => text)).toEqual(['the last words'])
  expect(failed.problems).toEqual(['n1 ended'])
  expect(screen(set).lastLines).toEqual([])
})

test('a failed image build reports the build error and no checker results', () => {
  const why = `image app:1 does not build: E: Unable to locate package x ("${'y'.repeat(80)}" failed)`
  const checkers = { linearizable: { valid: true }, stats: { valid: 'unknown' } } as const
  const change = { ...conclusionFromReason('build-failed', why), checkers }
  const history = History.from([
    {
      type: 'info',
      process: 'nemesis',
      f: 'observe',
      time: 5e9,
      value: { kind: 'warning', message: why },
    },
  ])
  const failed = screen({ ...register, history }, change)
  expect(failed.headline.sentence).toBe('image app:1 does not build')
  expect(failed).toMatchObject({ problems: [why], found: [], reasons: [], notes: [], standing: {} })
  expect(failed.advice).toEqual([expect.stringMatching(/^Correct the step that failed/)])
  const verdict = { ...register.verdict, ...change }
  const text = consoleReport({ run: register.run, verdict, history, folder: 'x' })
  expect(text).toContain('E: Unable to locate package x')
  expect(text).not.toMatch(/valid|leader change|a second/)
})

test('a failed run does not claim that the system satisfies a consistency level', () => {
  const failed = screen(register, conclusionFromReason('not-ready', 'n1 ended'))
  expect(failed.standing).toEqual({})
  expect(failed.found).toEqual(['linearizable: valid'])
  expect(screen(register).standing).toEqual({ kept: 'linearizable' })
})

test('a run that proves nothing says so in its headline', () => {
  const { word, sentence } = screen(register, conclusionFromReason('vacuous', 'no ok operation')).headline
  expect(word).toBe('PROVES NOTHING')
  expect(sentence).toBe('the register test of etcd tested too little: no ok operation')
})

test('a reason that several checkers give appears once', () => {
  const vacuous = deriveConclusion([
    ...['stats', 'linearizable'].map((checker) => ({ code: 'vacuous', message: 'no ok operation', checker }) as const),
    ...['causal', 'sequential'].map((checker) => ({ code: 'out-of-time', message: 'too slow', checker }) as const),
  ])
  const text = consoleReport({
    ...register,
    verdict: { ...register.verdict, ...vacuous },
    folder: 'x',
  })
  expect(text.match(/no ok operation/g)).toHaveLength(1)
  expect(text).toMatch(/ stats, linearizable: unknown$/m)
  expect(screen(register, vacuous).reasons).toEqual(['causal, sequential: too slow'])
})

test.each(['vacuous', 'too-few-operations', 'no-final-reads'] as const)(
  'the advice for %s names no option of a run if the history is from another tool',
  (code) => {
    const verdict = { ...register.verdict, ...conclusionFromReason(code, 'a reason') }
    const { advice } = buildVerdictOverview(buildReportInput(undefined, verdict, register.history), () => [])
    expect(advice).toEqual([expect.not.stringContaining('--')])
  },
)

describe('the consistency summary', () => {
  const standing = (change: Partial<VerdictRecord>) => summarizeLevels(findings(register, change))
  const violation = (checker: string, type: string) => ({
    ...({ valid: false, outcome: 'violation' } as const),
    checkers: { [checker]: { valid: false } } as const,
    anomalies: [{ checker, type, summary: '', ops: [] }],
  })

  test('of a valid run names the level that was checked', () => {
    expect(standing({})).toEqual({ kept: 'linearizable' })
  })

  test('of a violation that was checked at several levels names the satisfied and the violated level', () => {
    const placement = { strongest: 'sequential', weakestBroken: 'linearizable', anomalies: [] }
    expect(standing({ ...violation('linearizable', 'stale-read'), placement })).toEqual({
      kept: 'sequential',
      broken: 'linearizable',
    })
    const none = { ...placement, strongest: 'none', undecided: 'causal' }
    expect(standing({ ...violation('linearizable', 'stale-read'), placement: none })).toEqual({
      kept: 'no level',
      broken: 'linearizable',
      open: 'not decided: causal',
    })
  })

  test('of a violation that was checked at one level claims nothing about weaker levels', () => {
    expect(standing(violation('linearizable', 'stale-read'))).toEqual({
      broken: 'linearizable',
      open: 'weaker levels were not judged',
    })
  })

  test('is empty if the checker does not test a consistency level', () => {
    expect(standing(violation('set', 'lost'))).toEqual({})
  })

  test('of transactions comes from the stats of the isolation checker', () => {
    const stats = {
      strongest: 'snapshot-isolation',
      not: 'repeatable-read',
      alsoNot: 'serializable',
    }
    const checkers = (valid: boolean | 'unknown') => ({ 'list-append': { valid, stats } })
    expect(standing({ ...violation('list-append', 'G2-item'), checkers: checkers(false) })).toEqual({
      kept: 'snapshot-isolation',
      broken: 'repeatable-read',
    })
    expect(standing({ checkers: checkers('unknown') })).toEqual({})
    const all = {
      'list-append': { valid: true, stats: { strongest: 'serializable', not: 'none' } },
    }
    expect(standing({ checkers: all })).toEqual({ kept: 'serializable' })
  })

  test('of an unknown run is empty', () => {
    expect(standing({ ...conclusionFromReason('out-of-time', ''), checkers: {} })).toEqual({})
  })
})

describe('the error of a node', () => {
  const place = 'uncaught-exception: 1 line in the logs; first n0, n0.log:9'
  const notes = [`${place}: Error: boom`, 'panic: 1 line in the logs; first n1, n1.log:2: panic: other']
  const message = 'n0 ended with exit code 1; its log says: Error: boom'

  test('appears once on the console if the node crashed', () => {
    const anomalies = [{ type: 'crash', checker: 'run-processes', summary: message, ops: [], rule: 'lost' }]
    const rules = [{ ...set.verdict.rules![0]!, checker: 'run-processes', headline: `crashed: ${message}` }]
    const verdict = { ...set.verdict, anomalies, rules, notes }
    expect(consoleReport({ ...set, verdict, folder: 'x' }).match(/boom/g)).toHaveLength(1)
    expect(screen(set, verdict).notes).toEqual([place, notes[1]])
  })

  test('leaves a whole sentence as the headline if the node did not start', () => {
    const failure = conclusionFromReason('not-ready', `${message}; last on standard error: ${'at main, '.repeat(9)}`)
    const overview = screen(register, { ...failure, notes })
    expect(overview.headline.sentence).toBe('n0 ended with exit code 1')
    expect(overview.notes).toEqual([place, notes[1]])
  })
})

test('the first broken rule is that of the first anomaly', () => {
  const anomaly = set.verdict.anomalies[0]!
  const rules = ['earlier', 'later'].map((name) => ({
    checker: anomaly.checker,
    name,
    says: name,
    source: 'a paper',
    situation: '',
    status: 'broken' as const,
  }))
  const anomalies = ['later', 'earlier'].map((rule) => ({ ...anomaly, rule }))
  expect(screen(set, { rules, anomalies }).brokenRules).toEqual(['later (a paper)', 'earlier (a paper)'])
})
