import { expect, test } from 'vitest'
import { unlimited } from '../core/checker.ts'
import type { Exit } from '../shared/fault-events.ts'
import { testExcuse } from '../testing/excuses.ts'
import { buildRunHistory, type Events, episode, observationEvents, read } from '../testing/run-histories.ts'
import { createCrashChecker } from './processes.ts'

const crashChecker = createCrashChecker({ mayRefuseTornFiles: true })

/** An event in which the process of n1 exits at second `at`. Unless `upMs` is given, it has run since the start. */
const exit = (at: number, fields: Partial<Exit> = {}) =>
  observationEvents(at, { kind: 'exit', node: 'n1', exitCode: 1, upMs: at * 1000, ...fields })

const judge = (...parts: readonly Events[]) => crashChecker(buildRunHistory(...parts), unlimited)

const diskError = episode(10, 20, { harm: 'may-end-targets' })
const partition = episode(10, 20)
const powerFailure = episode(10, 20, { harm: 'tears-data' })
const skew = episode(1, 2, {
  fault: 'clock-jump',
  effects: { clockShiftMs: 500 },
  harm: 'may-end-any-node',
  episode: 1,
})
const removal = episode(1, 9, { fault: 'membership:shrink', harm: 'may-end-any-node' })
const segfault = { signal: 'SIGSEGV' }
const panic = { hasFatalError: true } as const
const supervised = { isSupervised: true } as const

test('the report of a crash names the node and the time, and quotes the log', () => {
  expect(judge(exit(2, { logLine: 'KeyError: 7' }), exit(3))).toMatchObject({
    anomalies: [
      {
        type: 'crash',
        summary: 'n1 ended with exit code 1 at 2.000 s; its log says: KeyError: 7 (and 1 later exit)',
        node: 'n1',
        time: 2e9,
        cause: { exitCode: 1, message: 'KeyError: 7' },
      },
    ],
  })
})

test.each([
  ['with exit code 0 and no fault', [exit(2, { exitCode: 0 })]],
  ['during a partition', [partition, exit(15)]],
  ['before the disk error', [diskError, exit(5)]],
  ['long after the disk error', [diskError, exit(60)]],
  ['of one node while a different node has a disk error', [diskError, exit(15, { node: 'n2' })]],
  ['of a process that started after the disk was healed', [diskError, exit(22, { upMs: 1000 })]],
  ['of a simulated program during a disk error', [diskError, exit(15, { isNeverIntended: true })]],
  ['of a supervised node without a fault', [exit(2, supervised)]],
  ['of a supervised node with a panic', [partition, exit(15, { ...supervised, hasFatalError: true })]],
  ['of a supervised node by SIGSEGV', [partition, exit(15, { ...supervised, signal: 'SIGSEGV' })]],
  ['with a panic at a restart', [partition, exit(15, { upMs: 1000, hasFatalError: true })]],
  ['with a panic at startup after a power failure', [powerFailure, exit(60, { upMs: 5, hasFatalError: true })]],
  ['of a restarted process that has already answered a client', [partition, read(14.5), exit(15, { upMs: 1000 })]],
])('an exit %s is a crash', (_, parts) => {
  expect(judge(...parts)).toMatchObject({ anomalies: [{ type: 'crash' }] })
})

test.each([
  ['with a panic during a disk error', [diskError, exit(15, { hasFatalError: true })]],
  ['soon after a disk error', [diskError, exit(25)]],
  ['by the kernel under a memory limit', [diskError, exit(15, { killedBy: 'lack-of-memory' })]],
  ['at startup, long after the data was corrupted,', [episode(1, 2, { harm: 'damages-data' }), exit(99, { upMs: 5 })]],
  ['of a node that is removed', [removal, exit(5)]],
  ['at startup after a power failure', [powerFailure, exit(60, { upMs: 5 })]],
  ['at startup during a partition', [partition, exit(15, { upMs: 1000 })]],
  ['of a supervised node during a partition', [partition, exit(15, supervised)]],
  ['of a supervised node with exit code 0', [exit(2, { ...supervised, exitCode: 0 })]],
  [
    'of a supervised node with exit code 0 after it has logged an exception',
    [partition, exit(15, { ...supervised, exitCode: 0, hasFatalError: true })],
  ],
])('an exit %s is excused', (_, parts) => {
  expect(judge(...parts)).toMatchObject({
    valid: true,
    excuses: [{ count: 1, detail: expect.stringContaining(' ended ') }],
  })
})

test.each([
  ['lack-of-memory', 'starved-host'],
  ['outsider', 'killed-from-outside'],
] as const)('a process that was killed by %s makes the verdict unknown', (killedBy, code) => {
  expect(judge(partition, exit(15, { killedBy }))).toMatchObject({ valid: 'unknown', code })
})

test('a server that does not start after a power failure has crashed, unless that is accepted', () => {
  const history = buildRunHistory(powerFailure, exit(25, { upMs: 100 }))
  expect(crashChecker(history, unlimited).valid).toBe(true)
  expect(createCrashChecker({ mayRefuseTornFiles: false })(history, unlimited)).toMatchObject({
    anomalies: [{ type: 'crash', summary: expect.stringContaining('--accept-failed-restart') }],
  })
})

test('a scheduled job that only fails, also without a fault, leaves no verdict', () => {
  const run = (at: number, hasSucceeded: boolean) =>
    observationEvents(at, { kind: 'scheduled-job', node: 'mail', ended: { hasSucceeded, upMs: 1 } })
  expect(judge(run(5, false), partition)).toMatchObject({ code: 'unexpected-error' })
  expect(judge(run(5, false), run(6, true)).valid).toBe(true)
  expect(judge(partition, run(15, false)).valid).toBe(true)
})

test.each([
  ['just after a restart is no crash', [episode(9, 9.9, { episode: 1 })], 2100, true],
  ['long after a restart is a crash', [episode(4, 5, { episode: 1 })], 7000, false],
  ['just after the first start is a crash', [], 2100, false],
])('an uncaught error of a supervised node in a partition that begins %s', (_, restart, upMs, valid) => {
  expect(judge(...restart, partition, exit(12, { ...supervised, hasFatalError: true, upMs })).valid).toBe(valid)
})

const fatalEndings = [segfault, panic, { signal: 'SIGABRT' }, { exitCode: 139 }, { exitCode: 134 }]

test.each([skew, removal].flatMap((fault) => fatalEndings.map((ending) => [ending, fault[0]!.f, fault] as const)))(
  'an exit with %j is a crash after %s, on any node and at any age',
  (ending, _, fault) => {
    for (const more of [{}, { node: 'n2' }, supervised, { ...supervised, upMs: 3500 }])
      expect(judge(fault, exit(5, { ...ending, ...more })).valid).toBe(false)
  },
)

const judgeDeclared = (...parts: readonly Events[]) =>
  createCrashChecker({ mayRefuseTornFiles: true, stopsAfter: ['clock'] })(buildRunHistory(...parts), unlimited)

test('a system may declare that it aborts after a clock fault, which does not cover a membership fault', () => {
  expect(judgeDeclared(skew, exit(5, { ...panic, node: 'n2' })).excuses).toMatchObject([{ name: 'declared-stop' }])
  expect(judgeDeclared(removal, exit(5, panic)).valid).toBe(false)
})

test('an orderly exit after the clock fault of another node is unknown, and names the declaration', () => {
  expect(judge(skew, exit(5, { node: 'n2' }))).toMatchObject({
    code: 'undeclared-stop',
    reason: expect.stringContaining('--stops-after clock'),
  })
})

test('a panic is a crash after a fault that makes no call fail', () => {
  const silent = episode(10, 20, { effects: { failsNoCall: true }, harm: 'tears-data' })
  expect(judge(silent, exit(21, { ...panic, upMs: 1500 })).valid).toBe(false)
})

const failedJob = observationEvents(5, { kind: 'scheduled-job', node: 'mail', ended: { hasSucceeded: false, upMs: 1 } })
const damage = episode(1, 2, { harm: 'damages-data' })

testExcuse('declared-stop', 'a segfault after a clock fault', () => judgeDeclared(skew, exit(5, segfault)).valid)
testExcuse('orderly-stop', 'a server that gives up in a partition', () => judge(skew, partition, exit(15)).valid)
testExcuse('exit-after-local-fault', 'a segfault on a full disk', () => judge(diskError, exit(15, segfault)).valid)
testExcuse('exit-on-damaged-data', 'the crash of a healthy peer', () => judge(damage, exit(5, { node: 'n2' })).valid)
testExcuse(
  'refused-torn-files',
  'a recovery that panics',
  () => judge(powerFailure, exit(60, { ...panic, upMs: 5 })).valid,
)
testExcuse(
  'supervised-exit',
  'a panic in a partition',
  () => judge(partition, exit(15, { ...supervised, ...panic })).valid,
)
testExcuse(
  'gave-up-at-start',
  'a segfault at a restart',
  () => judge(partition, exit(15, { ...supervised, ...segfault, upMs: 9 })).valid,
)
test("an operator's command excuses no exit, although a fault in its place would", () => {
  const command = episode(10, 20, { effects: { isCommand: true } })
  for (const fields of [supervised, { upMs: 9 }])
    expect([partition, command].map((one) => judge(one, exit(15, fields)).valid)).toEqual([true, false])
})
testExcuse('failed-scheduled-job', 'a job that always fails', () => judge(failedJob, partition).valid)

test.each<[Partial<Exit>, object]>([
  [{ logLine: 'closed socket' }, { exitCode: 1 }],
  [
    { logLine: 'KeyError: 7', thrownIn: 'cas' },
    { exitCode: 1, place: 'cas', message: 'KeyError: 7' },
  ],
])('the cause of a crash with %j is %j', (fields, cause) => {
  expect(judge(exit(2, fields))).toHaveProperty('anomalies.0.cause', cause)
})
