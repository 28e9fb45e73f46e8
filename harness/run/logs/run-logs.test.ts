/** Logs from their bytes to the verdict, on a made-up cluster. */
import { mkdirSync, readdirSync, readFileSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { unlimited } from '../../../checkers/core/checker.ts'
import { createLogChecker } from '../../../checkers/run/logs.ts'
import { createCrashChecker } from '../../../checkers/run/processes.ts'
import type { Exit } from '../../../checkers/shared/fault-events.ts'
import { testExcuse } from '../../../checkers/testing/excuses.ts'
import { buildRunHistory, type Events, episode, observationEvents } from '../../../checkers/testing/run-histories.ts'
import { createTestFolder, writerIn } from '../../../results/testing/folders.ts'
import type { ClusterRequest } from '../../backends/cluster.ts'
import type { LogAccess } from '../../backends/node-files.ts'
import { packEntries } from '../../backends/shared/engine/archive.ts'
import { quoteLoggedError } from '../../backends/shared/logged-error.ts'
import { readTarFiles } from '../../backends/shared/tar-files.ts'
import { writeTimedLog } from '../../backends/shared/timed-log.ts'
import { loadNodeFiles } from '../../backends/virtual-time/servers/node-files.ts'
import { defineChecker } from '../../judge/define-checker.ts'
import { DEFAULT_CHECK_LIMITS, startLimits } from '../../judge/limits.ts'
import { judgeHistory } from '../../judge/record.ts'
import type { LogSettings } from '../../plugin/capabilities/logs.ts'
import { maskFiles } from '../clean-records.ts'
import { planLogs } from './patterns.ts'
import { RunLogs } from './run-logs.ts'
import { C_ASSERTION, GO_RACE, harmlessLines, reports, USE_AFTER_FREE } from './testing/reports.ts'
import { WatchedLogs } from './watch.ts'

type Printed = readonly [text: string, atS?: number, node?: string]

interface Setup extends LogAccess {
  readonly logs?: LogSettings
  readonly events?: readonly Events[]
  readonly checker?: ReturnType<typeof defineChecker>
  readonly maxBytes?: number
}

const END_S = 100

const open = (printed: readonly Printed[], { logs, checker, maxBytes, ...access }: Setup = {}): RunLogs => {
  const watchOutput: LogAccess['watchOutput'] = (write) => async () => {
    for (const [text, atS = 15, node = 'n1'] of printed) write(node, text, atS * 1000)
  }
  const nodes = [{ name: 'n1' }] as never
  const cluster = { nodes, uptimeMs: () => END_S * 1000, watchOutput, ...access }
  return new RunLogs(cluster, planLogs({}, [logs], checker && [checker]), true, maxBytes)
}

const call = (value: unknown): Events =>
  (['invoke', 'ok'] as const).map((type) => ({ time: 1, process: 0, type, f: 'write', value }))

const judge = async (printed: string | readonly Printed[], setup: Setup = {}) => {
  const found = await open(typeof printed === 'string' ? [[`${printed}\n`]] : printed, setup).finish(() => END_S * 1e9)
  const observed = found.map((one) => observationEvents(END_S, one))
  const history = buildRunHistory(call(1), ...(setup.events ?? []), ...observed)
  const options = { mayRefuseTornFiles: false }
  const own = setup.checker && { own: setup.checker.check }
  const checkers = { crash: createCrashChecker(options), log: createLogChecker(options), ...own }
  return judgeHistory('run', history, checkers, startLimits(DEFAULT_CHECK_LIMITS))
}

const exitAfter = (log: string, fields: Partial<Exit> = {}): Events =>
  observationEvents(15.1, { kind: 'exit', node: 'n1', exitCode: 1, ...quoteLoggedError(log.split('\n')), ...fields })

const damage = episode(10, 11, { harm: 'damages-data' })
const diskError = episode(10, 20, { harm: 'may-end-targets' })
const failOnCorrupt = { failOn: [/corrupt/i] }

describe('by default', () => {
  test.each(reports)('a log with a %s is one violation: %s', async (type, message, place, log) => {
    const { anomalies, excuses } = await judge(`ready\n${log}\nserving`)
    expect(anomalies).toMatchObject([{ type, rule: 'log', node: 'n1', time: 15e9 }])
    expect([anomalies[0]!.cause, excuses]).toEqual([{ message, place }, undefined])
  })

  test.each(reports)('a crash with a %s is one finding: %s', async (type, _, __, log) => {
    const exit = exitAfter(log, type === 'data-race' ? { exitCode: 66 } : {})
    expect((await judge(log, { events: [exit] })).anomalies).toMatchObject([{ type: 'crash' }])
  })

  test.each(harmlessLines)('this line is no violation: %s', async (line) =>
    expect((await judge(line)).outcome).toBe('valid'),
  )

  test('the way in which the output is cut into pieces changes nothing', async () => {
    const log = `${reports.map((one) => one[3]).join('\nserving\n')}\n`
    const whole = await judge(log)
    await fc.assert(
      fc.asyncProperty(fc.integer({ min: 1, max: 300 }), async (size) => {
        const pieces = log.match(new RegExp(`.{1,${size}}`, 'gs'))!.map((piece) => [piece] as const)
        expect(await judge(pieces)).toEqual(whole)
      }),
      { numRuns: 10 },
    )
  })

  test('colours, a prefix and the lines of other threads do not hide a report', async () => {
    const log = USE_AFTER_FREE.replace('==23262==E', '[db] \x1b[1m==23262==E').replace('READ', 'tick\r\nREAD')
    expect((await judge(log)).anomalies).toMatchObject([{ cause: { place: 'apply_entry' } }])
  })

  test.each([
    ['2027-01-09 12:00:00,123 ERROR ', 'AssertionError: term went back'],
    ['[2027-01-09T12:00:00Z] [worker 1] ', 'Assertion failed: term went back'],
  ])("a logger's prefix such as %s does not hide an assertion", async (prefix, message) =>
    expect((await judge(prefix + message)).anomalies).toMatchObject([{ type: 'logged-assertion', cause: { message } }]),
  )

  test("an ignored report does not take the next line from the user's patterns", async () => {
    const logs = { failOn: [/diverged/], ignore: [/a\.c/] }
    const { anomalies } = await judge('a.c:3:5: runtime error: signed integer overflow\n  replica diverged', { logs })
    expect(anomalies).toMatchObject([{ type: 'log-pattern' }])
  })

  test('a report has no token that only a later line names as such', async () => {
    const verdict = await judge('Assertion failed: Zq8fK2mP9xLw4Rt7Vb3\nopened token=Zq8fK2mP9xLw4Rt7Vb3')
    expect([verdict.outcome, JSON.stringify(verdict).includes('Zq8f')]).toEqual(['violation', false])
  })

  test('the same report on two nodes is one anomaly, and another report is a second one', async () => {
    const other = GO_RACE.replace('compact', 'snapshot')
    const { anomalies } = await judge([[`${GO_RACE}\n${other}\n`], [`${GO_RACE}\n`, 16, 'n2']])
    expect(anomalies.map(({ summary }) => summary)).toEqual([
      'n1 at 15.000 s: DATA RACE in main.(*store).compact and main.(*store).put (and on 1 other node)',
      'n1 at 15.000 s: DATA RACE in main.(*store).put and main.(*store).snapshot',
    ])
  })

  test('a crash has the place of its report, and does not hide an earlier race', async () => {
    const { anomalies } = await judge(`${GO_RACE}\n${USE_AFTER_FREE}`, { events: [exitAfter(USE_AFTER_FREE)] })
    expect(anomalies).toMatchObject([{ type: 'crash', cause: { place: 'apply_entry' } }, { type: 'data-race' }])
  })

  test('other alarming lines pass, and the excuses quote each kind', async () => {
    const log = 'panic: nil map\npanic: nil map\njava.lang.OutOfMemoryError: heap\nFATAL: data corruption detected'
    expect(await judge(log)).toMatchObject({
      outcome: 'valid',
      excuses: [
        { name: 'alarming-log-line', count: 3, detail: expect.stringMatching(/panic: nil map \| .*OutOfMemory/) },
        { name: 'logged-corruption', count: 1, detail: 'n1 at 15.000 s: FATAL: data corruption detected' },
      ],
    })
  })

  test('an uncaught exception of a thread is alarming, and one that a handler has logged is not', async () => {
    const trace = 'Traceback (most recent call last):\n  File "a.py"\n'
    const log = `${trace}BrokenPipeError: 1\nException in thread Thread-1:\n${trace}KeyError: 7`
    expect((await judge(log)).excuses).toMatchObject([{ detail: 'n1 at 15.000 s: KeyError: 7' }])
  })

  testExcuse('alarming-log-line', 'a panic that ends the process', async () => {
    return (await judge('panic: nil map', { events: [exitAfter('panic: nil map')] })).outcome
  })

  testExcuse('logged-corruption', 'a line that the user has forbidden', async () => {
    return (await judge('FATAL: data corruption detected', { logs: failOnCorrupt })).outcome
  })
})

describe('a fault', () => {
  test.each([
    ['an assertion after damage', C_ASSERTION, [damage]],
    ["a user's pattern after damage", 'page 7 is corrupt', [damage]],
    ['an assertion about a disk error', 'Assertion failed: fsync failed with EIO', [diskError]],
    ['an assertion with which the node stops after a disk error', C_ASSERTION, [diskError, exitAfter(C_ASSERTION)]],
  ])('excuses %s', async (_, log, events) => {
    const { outcome, excuses } = await judge(log, { events, logs: failOnCorrupt })
    expect([outcome, excuses!.at(-1)!.name]).toEqual(['valid', 'log-line-after-fault'])
  })

  const stop = exitAfter('corrupt', { isSupervised: true })
  for (const [system, printed, events] of [
    ['a memory bug on damaged data', USE_AFTER_FREE, [damage, exitAfter(USE_AFTER_FREE)]],
    ['an assertion before the damage', [[`${C_ASSERTION}\n`, 9]], [damage]],
    ['an assertion of another node', [[`${C_ASSERTION}\n`, 15, 'n2']], [damage]],
    ['an assertion that has nothing to do with the disk', C_ASSERTION, [diskError]],
    ['an assertion long before an excused exit', [[`${C_ASSERTION}\n`, 2]], [diskError, exitAfter(C_ASSERTION)]],
    ['a forbidden line before a restart in a partition', 'corrupt', [episode(10, 20), stop]],
  ] as const)
    testExcuse('log-line-after-fault', system, async () => {
      const { anomalies } = await judge(printed, { events, logs: failOnCorrupt })
      return !anomalies.some(({ rule }) => rule === 'log')
    })
})

describe("a client's value", () => {
  test.each([
    ['note\nWARNING: DATA RACE', 'stored note\nWARNING: DATA RACE'],
    [{ text: ['my "corrupt" file'] }, '{"put":"my \\"corrupt\\" file"}'],
    [USE_AFTER_FREE, USE_AFTER_FREE],
    [`${'a'.repeat(900)} corrupt ${'b'.repeat(900)}`, `put ${'a'.repeat(900)} corrupt ${'b'.repeat(900)}`],
  ])('that the server prints is no violation: %#', async (value, log) => {
    const verdict = await judge(log, { events: [call(value)], logs: failOnCorrupt })
    expect(verdict).toMatchObject({ outcome: 'valid', excuses: [{ name: 'echoed-log-line' }] })
  })

  for (const [system, value, log] of [
    ['a line that matches beside the value', 'a corrupt one', 'index corrupt at key a corrupt one'],
    ['a true race whose first line a client has sent', 'WARNING: DATA RACE', GO_RACE],
  ] as const)
    testExcuse('echoed-log-line', system, async () => {
      return (await judge(log, { events: [call(value)], logs: failOnCorrupt })).outcome
    })
})

describe("a user's patterns", () => {
  test('fail a run, and the rule counts the lines that it has read', async () => {
    const logs = { failOn: [/^E\d+ .*diverged/i] }
    expect((await judge('ok\ne12 replica DIVERGED', { logs })).anomalies).toMatchObject([
      { type: 'log-pattern', summary: 'n1 at 15.000 s: e12 replica DIVERGED' },
    ])
    expect((await judge('ok\nnot E1 diverged', { logs })).rules).toMatchObject([{}, { status: 'held', tested: 2 }])
  })

  test('ignore a line, or a report by its stack, and each is counted', async () => {
    const logs = { ...failOnCorrupt, ignore: [/store\)\.compact/, /not corrupt/] }
    expect(await judge(`${GO_RACE}\nnot corrupt\nnot corrupt`, { logs })).toMatchObject({
      outcome: 'valid',
      excuses: [{ name: 'ignored-log-line', count: 3 }],
    })
  })

  testExcuse('ignored-log-line', 'a crash with that line', async () => {
    return (await judge(C_ASSERTION, { logs: { ignore: [/Assertion/] }, events: [exitAfter(C_ASSERTION)] })).outcome
  })

  testExcuse('ignored-log-line', 'a race into which another thread prints that line', async () => {
    return (await judge(GO_RACE.replace('Write at', 'retry\nWrite at'), { logs: { ignore: [/retry/] } })).outcome
  })

  test.each([
    [{ failOn: [/a(?=b)/] }, 'logs.failOn: expected a regular expression without lookahead'],
    [{ ignore: [/a|/] }, 'logs.ignore: /a|/ matches every line'],
    [{ failOn: [7] }, 'logs.failOn: expected a regular expression, found 7'],
    [{ files: ['/log/../etc'] }, 'logs.files: expected the absolute path'],
    [{ keep: ['/log/*.txt'] }, 'logs.keep: expected the absolute path'],
    [{ failon: [] }, 'unknown field "failon"'],
  ])('are refused: %j', (logs, message) => expect(() => planLogs({}, [logs as never])).toThrow(message))

  test('that would backtrack for ever end', async () => {
    const logs = { failOn: [/^(\w+ ?)*!$/] }
    expect((await judge(`${'a'.repeat(50_000)}?!`, { logs })).outcome).toBe('valid')
  })

  test('make a run without logs unknown', async () => {
    const setup = { watchOutput: undefined as never }
    expect((await judge('', setup)).outcome).toBe('valid')
    expect((await judge('', { ...setup, logs: failOnCorrupt })).outcome).toBe('unknown')
  })
})

describe('a long log', () => {
  test.each([1999, 2 ** 20 - 3, 3e6])('has a match at the character %i of a line', async (at) => {
    const line = (text: string) => `${'x'.repeat(at)} ${text} ${'y'.repeat(5000)}`
    const { anomalies } = await judge(line('corrupt'), { logs: failOnCorrupt })
    expect(anomalies).toMatchObject([{ summary: expect.stringContaining('xxx corrupt yyy') }])
    expect((await judge(line('==1==ERROR: AddressSanitizer: SEGV on'))).outcome).toBe('violation')
  })

  test('with more kinds of reports than fit is unknown if those that fit are excused', async () => {
    const lines = Array.from({ length: 300 }, (_, at) => `corrupt ${'x'.repeat(at)}`)
    expect((await judge(lines.join('\n'), { logs: failOnCorrupt, events: [damage] })).outcome).toBe('unknown')
  })

  test('that cannot be read is unknown', async () => {
    const watchOutput = () => () => Promise.reject(new Error('the engine is gone'))
    expect((await judge('', { watchOutput })).reasons).toMatchObject([{ message: expect.stringMatching(/is gone/) }])
  })

  test("keeps its lines and times in any pieces of an engine's stream", async () => {
    const bytes = Buffer.from('2030-01-01T00:00:01.500000000Z ä b\n2030-01-01T01:00:02+01:00 c')
    const seen = new Map<unknown, string>()
    const chunks = Readable.from([...bytes].map((byte) => Buffer.of(byte)))
    await writeTimedLog(chunks, (text, ms) => seen.set(ms! % 10_000, (seen.get(ms! % 10_000) ?? '') + text))
    expect(Object.fromEntries(seen)).toEqual({ 1500: 'ä b\n', 2000: 'c' })
  })
})

test("a user's checker gets its lines in the order of their times, and is unknown without all of them", async () => {
  const checker = defineChecker({
    summary: 'lists the leaders',
    logs: /leader/,
    check: (_, __, lines) => ({ valid: true, notes: lines.map(({ node, time, text }) => `${node} ${time} ${text}`) }),
  })
  const { notes } = await judge(
    [
      ['leader 2\nother\n', 2],
      ['leader 1', 1, 'n2'],
    ],
    { checker },
  )
  expect(notes).toEqual(['n2 1000000000 leader 1', 'n1 2000000000 leader 2'])
  expect((await judge('leader\n'.repeat(100_001), { checker })).outcome).toBe('unknown')
  expect(checker.check(buildRunHistory(call(1)), unlimited).valid).toBe('unknown')
})

describe('the files of a node', () => {
  const createNode = () => {
    const [root, outside] = [createTestFolder(), createTestFolder()]
    writerIn(root)('log/old/asan.7', USE_AFTER_FREE)
    writerIn(root)('data/wal', 'a\x00\x1b[1m Authorization: Bearer abcdefgh12345678ijkl\n')
    writerIn(outside)('private', C_ASSERTION)
    mkdirSync(join(root, 'empty'))
    symlinkSync(outside, join(root, 'link'))
    symlinkSync(join(outside, 'private'), join(root, 'log/link'))
    return async function* (_: string, path: string, maxBytes: number) {
      yield* loadNodeFiles(root, path, maxBytes)
    }
  }

  test('are judged, without those to which it links', async () => {
    const { anomalies } = await judge('', { readFiles: createNode(), logs: { files: ['/log', '/empty'] } })
    expect(anomalies).toMatchObject([{ summary: expect.stringMatching(/^n1 in \/log\/old\/asan.7: AddressSan/) }])
  })

  test.each([
    ['/link/private', '/link is a link'],
    ['/log/link', 'no regular file'],
    ['/missing', 'no node has /missing'],
    ['/data', 'is cut off'],
  ])('make the run unknown if %s cannot be read', async (path, why) => {
    const { reasons } = await judge('', { readFiles: createNode(), logs: { files: [path] }, maxBytes: 9 })
    expect(reasons).toMatchObject([{ message: expect.stringContaining(why) }])
  })

  test('are also read from a spare node', async () => {
    const { anomalies } = await judge([['', 0, 'n4']], { readFiles: createNode(), logs: { files: ['/log'] } })
    expect(anomalies).toMatchObject([{ summary: expect.stringContaining('and on 1 other node') }])
  })

  test('keep their cluster from being reused, because their lines would fail the next run', async () => {
    const up = async ({ system }: ClusterRequest) => ({ facts: { ...system } })
    const start = (files: string[]) =>
      new WatchedLogs({ up } as never, planLogs({}, [{ files }]), { assertions: 'on' }).environment.up({
        system: { hasAllInDataFolder: true },
      } as never)
    expect([(await start([])).facts, (await start(['/log'])).facts]).toEqual([{ hasAllInDataFolder: true }, {}])
  })

  test.each([
    ['a wipe', ({ processes }) => processes.wipe(['n1'])],
    ['a removal', ({ membership }) => membership.remove('n1')],
    ['an upgrade', ({ versions }) => versions.change('n1', '2')],
  ])('are judged once each, although %s deletes some', async (_, takeStep) => {
    const files = new Map(['/log/lost', '/log/rewritten', '/log/kept'].map((path) => [path, `corrupt ${path}\n`]))
    const step = async () => files.set('/log/rewritten', 'started anew, and all is well\n').delete('/log/lost')
    async function* readFiles() {
      for (const [path, text] of files) yield { path, content: [Buffer.from(text)] }
    }
    const steps = { processes: { wipe: step }, membership: { remove: step }, versions: { change: step } }
    const up = async () => ({ nodes: [{ name: 'n1' }], uptimeMs: () => 0, readFiles, ...steps })
    const plan = planLogs({}, [{ files: ['/log'], ...failOnCorrupt }])
    const logs = new WatchedLogs({ up, clock: { now: () => 0 } } as never, plan, { assertions: 'on' })
    const cluster = await logs.environment.up({ system: {} } as never)
    logs.noteReady()
    await takeStep(cluster)
    const found = []
    await cluster.finish((one) => one.kind !== 'log-scan' && found.push([one.text, one.count]))
    expect(found).toEqual(['lost', 'rewritten', 'kept'].map((name) => [`corrupt /log/${name}`, 1]))
  })

  test('are kept with all bytes but their secrets', async () => {
    const folder = createTestFolder()
    const notes = await open([], { readFiles: createNode(), logs: { keep: ['/data', '/link'] } }).keepFiles(folder)
    await maskFiles(folder)
    expect(readFileSync(join(folder, 'n1/data/wal'), 'latin1')).toBe('a\x00\x1b[1m Authorization: Bearer ***\n')
    expect(notes).toEqual([expect.stringContaining('1 file'), expect.stringContaining('/link of n1: it is no')])
  })

  test('cannot leave their folder through the names in an archive', async () => {
    const folder = createTestFolder()
    const entries = ['data/a', 'data/../../../b'].map((name) => ({ header: { name }, text: 'x' }))
    const readFiles = (_: string, path: string) => readTarFiles(packEntries(entries) as AsyncIterable<Buffer>, path)
    const notes = await open([], { readFiles, logs: { keep: ['/var/data'] } }).keepFiles(join(folder, 'files'))
    const kept = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((one) => one.isFile())
    expect([kept.map(({ name }) => name), notes[1]]).toEqual([['a'], expect.stringContaining('lies outside')])
  })
})
