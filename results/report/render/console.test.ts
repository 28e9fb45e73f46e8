import chalk from 'chalk'
import { beforeAll, describe, expect, test } from 'vitest'
import { type EventInput, History } from '../../../checkers/core/history/history.ts'
import { withMistake } from '../../../checkers/core/mistakes.ts'
import { classifyError } from '../../../harness/base/classify-error.ts'
import { NotReady } from '../../../harness/base/errors.ts'
import { conclusionFromReason, deriveConclusion } from '../../contracts/outcome.ts'
import type { VerdictRecord } from '../../contracts/run.ts'
import type { NodeLog } from '../log-excerpt.ts'
import { type Sample, sampleRun } from '../sample.test-helper.ts'
import { consoleReport } from './console.ts'

beforeAll(() => {
  chalk.level = 0
})

const report = (sample: Sample, change: Partial<VerdictRecord> = {}, logs: readonly NodeLog[] = []): string =>
  consoleReport({ ...sample, verdict: { ...sample.verdict, ...change }, folder: '/runs/x', logs })

const set = sampleRun('set')
const register = sampleRun('register')

describe('the first line', () => {
  const lines: readonly (readonly [string, string, RegExp])[] = [
    [
      'of a loss',
      report(set),
      /^VIOLATION {2}redis-sentinel lost \d+ of 3,\d+ acknowledged adds to a set \(the vendor documents/,
    ],
    [
      'of a valid run',
      report(register),
      /^VALID {2}etcd was linearizable over 3,\d+ operations, with 3 faults and 3 leader changes$/,
    ],
    [
      'of a valid run without faults',
      report(sampleRun('set', { faults: false })),
      /^VALID {2}redis-sentinel lost nothing over 4,\d+ operations$/,
    ],
    [
      'of an unknown',
      report(register, conclusionFromReason('out-of-time', 'out of time on key 7')),
      /^UNKNOWN {2}the register test of etcd has no verdict: out of time on key 7$/,
    ],
    [
      'of a run that the backend has given up',
      report(
        register,
        deriveConclusion([
          { code: 'too-few-operations', message: 'no read succeeded' },
          { code: 'abandoned', message: 'n1 spins; use --backend docker' },
        ]),
      ),
      /^UNKNOWN {2}the register test of etcd has no verdict: n1 spins; use --backend docker$/,
    ],
    [
      'of an infrastructure failure',
      report(register, conclusionFromReason('not-ready', 'n2 was not ready within 60 s')),
      /^INFRASTRUCTURE FAILURE {2}n2 was not ready within 60 s$/,
    ],
    [
      'of an interruption',
      report(register, conclusionFromReason('interrupted', '')),
      /^INTERRUPTED {2}the register test of etcd found no violation in the [\d,]+ operations until then/,
    ],
    [
      'of a malformed history',
      report(register, conclusionFromReason('malformed-input', 'line 3: no type')),
      /^MALFORMED {2}\/tmp\/run: line 3: no type$/,
    ],
  ]
  test.each(lines)('%s states the verdict and a summary', (_, text, expected) => {
    expect(text.split('\n')[0]).toMatch(expected)
  })
})

test('availability is reported only for the periods that have data', () => {
  const stats = { 'answered.before': 1, 'gapMs.before': 12, 'answered.during': 0.9746 }
  const checkers = { ...register.verdict.checkers, availability: { valid: true, stats } } as const
  expect(report(register, { checkers })).toContain(
    '  answered 100 % before the first fault (longest gap 12.0 ms), 97.4 % while faults were in place\n',
  )
  expect(report(register)).not.toContain('answered')
})

test('the errors are counted, the most frequent first, as one printable line each', () => {
  const events: EventInput[] = []
  const fail = (process: number, error: string) => {
    const call = { process, f: 'write', value: 1 }
    events.push({ ...call, type: 'invoke' }, { ...call, type: 'fail', error })
  }
  for (let process = 0; process < 30; process++) fail(process, 'READONLY')
  for (let process = 0; process < 9; process++) fail(process, 'no\u001b[31mleader')
  for (const n of [1, 2, 3, 4]) fail(n, `refused by ${'abcd'[n]}`)
  for (const n of [1, 2, 3, 4]) fail(n, `took ${n} ms`)
  const text = report({ ...register, history: History.from(events) })
  expect(text).toMatch(
    / {2}f +outcome +times +error\n {2}write +fail +30 +READONLY\n {2}write +fail +9 +no\\u001b\[31mleader\n/,
  )
  expect(text).toMatch(/ {2}write +fail +4 +took … ms\n/)
  expect(text).toMatch(/ {2}and 3 more kinds of errors\n/)
  expect(report(sampleRun('set', { faults: false }))).not.toContain('times  error')
})

test('an unknown run gets advice, and a violation gets its consistency levels', () => {
  const unknown = conclusionFromReason('out-of-time', 'out of time on key 7')
  expect(report(register, unknown)).toMatch(/\nnext {7}Give the checkers more time/)
  expect(report(register)).not.toMatch(/\n(next|level) /)
  const placement = { strongest: 'sequential', weakestBroken: 'linearizable', anomalies: [] }
  expect(report(set, { placement })).toMatch(/\nlevel {6}keeps sequential; breaks linearizable/)
})

test('the headline notes when the violated level is stronger than the promised level', () => {
  const run = { ...set.run, claim: { model: 'sequential', says: '' } } as const
  const headline = (strongest: string, weakestBroken: string) =>
    report({ ...set, run }, { placement: { strongest, weakestBroken, anomalies: [] } })
      .split('\n\n')[0]!
      .replaceAll(/\s+/g, ' ')
  expect(headline('sequential', 'linearizable')).toMatch(/the history is sequential, but not linearizable\)$/)
  expect(headline('causal', 'sequential')).toMatch(/\(promised: sequential\)$/)
})

test('the headline calls a lost element vendor-documented, but never an invented element', () => {
  const headline = (type: string) =>
    report(set, { anomalies: [{ ...set.verdict.anomalies[0]!, type }] })
      .split('\n\n')[0]!
      .replaceAll(/\s+/g, ' ')
  expect(headline('lost')).toMatch(/\(the vendor documents that this can happen\)$/)
  expect(headline('unexpected')).not.toMatch(/vendor|promised/)
})

test('a rule that does not follow from the promised model is reported without that promise', () => {
  const run = { ...set.run, claim: { model: 'at-least-once', says: 'every job runs' } } as const
  const { isOfModel: _, ...rule } = set.verdict.rules![0]!
  const text = report({ ...set, run }, { rules: [rule] })
  expect(text).toContain(`broken     ${rule.says}`)
  expect(text).not.toMatch(/promised|every job runs/)
})

test('a title is the headline only of the anomaly that it describes', () => {
  const headline = (anomaly: string) =>
    report({ ...set, run: { ...set.run, title: { text: 'a replica forgets', anomaly } } })
  expect(headline('lost')).toMatch(/^VIOLATION {2}redis-sentinel: a replica forgets/)
  expect(headline('crash')).not.toContain('a replica forgets')
})

test('a valid run lists the rules that held, and those that it did not test', () => {
  const rule = { checker: 'c', name: 'n', source: 's', situation: 'a failed add' }
  const rules = [
    { ...rule, says: 'adds last', status: 'held', tested: 1200 },
    { ...rule, says: 'failed adds vanish', status: 'not-tested', tested: 0 },
  ] as const
  expect(report(register, { rules })).toContain(
    'held       adds last (1,200×)\nnot tested failed adds vanish (needs a failed add)\n',
  )
})

test('leader changes are unknown if the system does not report its leader', () => {
  const events = [...register.history].filter(({ value }) => (value as { kind?: string } | null)?.kind !== 'primaries')
  const text = report({ ...register, history: History.from(events) })
  expect(text).toContain('3 of 3 faults installed (partition 3), leader changes unknown')
  expect(report(sampleRun('register', { faults: false }))).toContain('no leader changes')
})

test('the report names the system, workload, seed and installed faults', () => {
  expect(report(set)).toMatch(
    /\ntested {5}redis-sentinel 7\.0\.15 with the set workload, 3 nodes, seed 45100, begun 2026-01-02\s+03:04:05\s+UTC;/,
  )
  expect(report(set)).toMatch(/3 of 3 faults installed \(partition 3\)/)
})

describe('a violation', () => {
  const text = report(set)

  test('shows the operations that prove it as an aligned table', () => {
    const rows = text.split('\n').filter((row) => /^ {2}\d+\.\d{3} {2}/.test(row))
    expect(rows.length).toBe(8)
    expect(rows[0]).toMatch(/^ {2}8\.\d{3} .* add .* ok .* n1 .* ms$/)
    expect(rows.at(-1)).toMatch(/read {2}\[.*…\] 3,\d{3} items +ok/)
  })

  test('marks the operation that is wrong, and no other', () => {
    const marked = (shown: string) => shown.split('\n').filter((row) => row.endsWith('← wrong'))
    expect(marked(text)).toEqual([expect.stringContaining(' read ')])
    const anomaly = set.verdict.anomalies[0]!
    const [from, to] = [anomaly.ops[0]!, anomaly.ops.at(-1)!]
    const edges = [
      { from, to, relation: 'ww', why: '' },
      { from: to, to: from, relation: 'rw', why: '' },
    ]
    expect(marked(report(set, { anomalies: [{ ...anomaly, edges }] }))).toEqual([])
  })

  test('names the faults between its first and its last operation with their evidence, and the fail-over', () => {
    expect(text).toContain('partition #1 on n1 (isolate primary) from 8.0 to 14.1 s')
    expect(text).toContain('4 of 4 cut links dropped a probe')
    expect(text).toContain('leader changed n1 → n1 + n2 at 10.0 s, during partition #1 (n1)')
    expect(text).toContain('partition #3 on')
  })

  test('prints the command that repeats the run, and the run folder', () => {
    expect(text).toMatch(/^repeat +schism test redis-sentinel .* --seed 45100$/m)
    expect(text).toMatch(/^run +\/runs\/x$/m)
  })
})

test('without a run record, the headline names the file and there is no repeat command', () => {
  const { verdict, history } = set
  const text = consoleReport({
    verdict: { ...verdict, input: 'a.jsonl' },
    history,
    folder: 'a.jsonl',
  })
  expect(text).toMatch(/^VIOLATION {2}a\.jsonl lost /)
  expect(text).not.toContain('repeat')
})

test('every line but command and paths is at most 100 columns', () => {
  for (const text of [report(set), report(register)])
    for (const row of text.split('\n'))
      if (!/^(repeat|run|report) /.test(row)) expect(row.length, row).toBeLessThanOrEqual(100)
})

test('tolerates open operations, unknown indexes and malformed nemesis events', () => {
  const history = History.from([
    { type: 'info', process: 'nemesis', f: 'start', value: 'anything' },
    { type: 'info', process: 'nemesis', f: 'observe', value: { kind: 'primaries' } },
    { type: 'ok', process: 'nemesis', f: 'kill', value: { phase: 'injected', episode: 9 } },
    { type: 'invoke', process: 'nemesis', f: 'kill', value: { phase: 'inject', episode: 0 } },
    { type: 'ok', process: 'nemesis', f: 'kill', value: { phase: 'injected', episode: 0 } },
    { type: 'invoke', process: 0, f: 'add', value: 1 },
  ] as never)
  const anomaly = { type: 'G1c', summary: 's', ops: [5, 77], checker: 'c' }
  const text = report({ ...set, history }, { anomalies: [anomaly] })
  expect(text).toMatch(/^VIOLATION {2}redis-sentinel shows the anomaly G1c\n/)
  expect(text).toMatch(/add .* info .* never$/m)
})

test('hostile values stay one printable line each', () => {
  const nasty = '\u001b[2J<script>\n\u202e\0😀'.repeat(2000)
  const history = History.from([
    { type: 'invoke', process: 0, f: nasty, key: nasty, value: nasty, node: nasty },
    { type: 'fail', process: 0, f: nasty, key: nasty, value: [nasty], error: nasty },
  ])
  const anomaly = { type: nasty, summary: nasty, ops: [0], checker: nasty }
  const text = report(
    { ...set, history },
    { anomalies: [anomaly], notes: [nasty], reasons: [{ code: 'infrastructure', message: nasty }] },
  )
  expect(text.replaceAll('\n', '')).toMatch(/^[^\p{C}\p{Zl}\p{Zp}]*$/u)
  expect(text.length).toBeLessThan(20_000)
})

describe('an imported history', () => {
  const history = History.from([
    { process: 0, type: 'invoke', f: 'write', value: 1 },
    { process: 0, type: 'ok', f: 'write', value: 1 },
  ])
  const told = (verdict: VerdictRecord, of: History): string =>
    consoleReport({ run: undefined, verdict, history: of, folder: 'elsewhere.edn' })

  test('without timestamps gets no latencies and no throughput', () => {
    const text = told(register.verdict, history)
    expect(text).toMatch(/write +1 +0 +0\s*\n/)
    expect(text).not.toMatch(/ ms|a second/)
  })

  test('without timestamps gets a proof with indexes instead of times', () => {
    const anomalies = [{ type: 'G1c', summary: 's', ops: [0], checker: 'c' }]
    const text = told({ ...set.verdict, anomalies }, history)
    expect(text).toMatch(/^ {2}operation +process +f +value +outcome\n {2}0 +0 +write +1 +ok$/m)
  })

  test('without nemesis events gets no mention of faults or leaders', () => {
    const valid = told(register.verdict, history)
    expect(valid).toMatch(/^VALID {2}\S+ was linearizable over 1 operation$/m)
    const anomaly = { type: 'stale-read', summary: 's', ops: [0], checker: 'linearizable' }
    const outcome = { valid: false, outcome: 'violation', anomalies: [anomaly] } as const
    const violation = told({ ...register.verdict, ...outcome }, history)
    for (const text of [valid, violation]) expect(text).not.toMatch(/fault|leader/)
  })

  test('gets the headline of the rule that broke, and never the claim of a system', () => {
    const anomalies = [{ type: 'failed', summary: '', ops: [0], checker: 'set', rule: 'lost' }]
    const rules = [{ ...set.verdict.rules![0]!, headline: 'gave up on a job' }]
    const text = told({ ...set.verdict, anomalies, rules }, history)
    expect(text.split('\n')[0]).toMatch(/ gave up on a job$/)
  })

  test('with nemesis events gets its faults and leader changes reported', () => {
    const text = told(register.verdict, register.history)
    expect(text).toMatch(/^VALID .* operations, with 3 faults and 3 leader changes$/m)
    expect(text).toMatch(/3 of 3 faults installed/)
  })
})

test('log lines printed during a proof are shown, and a flood of equal lines is left out', () => {
  const { history, verdict } = set
  const [first] = verdict.anomalies[0]!.ops
  const at = [...history.operations()].find(({ invoke }) => invoke.index === first)!.invoke.time
  const printing = (lines: number) =>
    report(set, {}, [
      {
        node: 'r1',
        total: lines,
        unreadBytes: 0,
        lines: Array.from({ length: lines }, (_, number) => ({
          node: 'r1',
          number,
          at: at + 1,
          text: 'leads in term 7',
        })),
      },
    ])
  expect(printing(1)).toMatch(/^what happened.*s {2}r1 prints: leads in/ms)
  expect(printing(1000)).not.toContain('leads in term')
})

describe('the line "next"', () => {
  const failWith = (error: string): string => {
    const history = History.from([
      { type: 'invoke', process: 0, f: 'write', value: 1 },
      { type: 'fail', process: 0, f: 'write', value: 1, error },
    ])
    const run = { ...register.run, userSystem: 'app.schism.js' }
    return report({ ...register, run, history }, conclusionFromReason('vacuous', 'no write succeeded'))
  }

  test.each([
    ['HTTP 401: who are you', /^next +The service wants a login/m],
    ['HTTP 404: no route', /^next +The service lacks this route/m],
    ['unheard of', /^next +An operation has never succeeded/m],
  ])('follows from the error "%s"', (error, advice) => {
    expect(failWith(error)).toMatch(advice)
    expect(failWith(error)).not.toContain('longer run')
  })

  test('follows from the mistake of a reason, and not from its sentence', () => {
    const run = { ...register.run, userSystem: 'app.js' }
    const error = new NotReady('it listens only on 127.0.0.1:80')
    const advise = () => report({ ...register, run }, deriveConclusion([classifyError(error)]))
    expect(advise()).toMatch(/^next +The first lines say which node/m)
    withMistake(error, 'listens-on-localhost')
    expect(advise()).toMatch(/^SET-UP ERROR .*^next +Make the service listen on 0\.0\.0\.0/ms)
  })

  test('does not blame the machine for a wrong command', () => {
    const reason = conclusionFromReason('infrastructure', 'cannot start api: exec: "nod": executable file not found')
    expect(report({ ...register, run: { ...register.run, userSystem: 'app.js' } }, reason)).toMatch(
      /^SET-UP ERROR .*^next +The image cannot run this command/ms,
    )
  })
})

test.each(['out-of-time', 'out-of-memory', 'history-shortened'] as const)(
  'the advice for %s has a whole command on one line, which names the folder of the run',
  (code) => {
    const verdict = { ...register.verdict, ...conclusionFromReason(code, 'a reason') }
    const folder = `/my runs/${'long-'.repeat(20)}`
    expect(consoleReport({ ...register, verdict, folder })).toMatch(
      new RegExp(`^ +npx schism (check '${folder}' --\\S+ \\w+|show '${folder}')$`, 'm'),
    )
  },
)
