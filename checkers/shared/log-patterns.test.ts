import { describe, expect, test } from 'vitest'
import { findAlarm, findLoggedError } from './log-patterns.ts'

const find = (...lines: readonly string[]) => lines.flatMap((line) => findAlarm(line)?.name ?? [])

/**
 * Sample log lines from real programs: Go and its race detector, etcd, PostgreSQL, Redis, the JVM, Rust, glibc and
 * sanitizers.
 */
const bugLines: Record<string, readonly string[]> = {
  panic: [
    'panic: runtime error: index out of range [3] with length 3',
    '{"level":"panic","ts":"2026-01-01T00:00:00Z","caller":"etcdserver/server.go","msg":"failed to recover"}',
    "thread 'main' panicked at src/main.rs:4:5:",
    '2026-01-01 00:00:00 UTC [31] PANIC:  could not locate a valid checkpoint record',
    'fatal error: concurrent map writes',
  ],
  'data-race': ['WARNING: DATA RACE', 'WARNING: ThreadSanitizer: data race (pid=7)'],
  assertion: [
    "redis-server: t_list.c:42: listPush: Assertion `o != NULL' failed.",
    'TRAP: failed Assert("BufferIsValid(buffer)"), File: "bufmgr.c", Line: 12',
    'Exception in thread "main" java.lang.AssertionError: expected 1',
    'assertion failed: self.len <= self.cap',
  ],
  'out-of-memory': [
    'java.lang.OutOfMemoryError: Java heap space',
    'fatal error: runtime: out of memory',
    "terminate called after throwing an instance of 'std::bad_alloc'",
  ],
  corruption: [
    'found data inconsistency with peers',
    'wal: crc mismatch',
    'invalid page in block 7 of relation base/1/2',
  ],
  'segmentation-fault': [
    '[signal SIGSEGV: segmentation violation code=0x1]',
    '=== REDIS BUG REPORT START: Cut & paste ===',
  ],
  deadlock: ['fatal error: all goroutines are asleep - deadlock!'],
  sanitizer: ['==1==ERROR: AddressSanitizer: heap-use-after-free on address 0x1'],
}

describe('a log line that indicates a bug is reported', () => {
  for (const [type, some] of Object.entries(bugLines))
    test.each(some)(`${type}: %s`, (text) => {
      expect(find('ready', text)).toEqual([type])
    })
})

test('log lines of healthy programs are not reported', () => {
  const found = find(
    '{"level":"info","msg":"raft.node: 1 elected leader 1 at term 2"}',
    '{"level":"warn","msg":"apply request took too long"}',
    'Server initialized; vm.overcommit_memory must be enabled, or saves may fail under low memory condition',
    'LOG:  database system was not properly shut down; automatic recovery in progress',
    'FATAL:  terminating connection due to administrator command',
    'panicking is not what this server does',
  )
  expect(found).toEqual([])
})

describe('exceptions', () => {
  const traceback = (exception: string): readonly string[] => [
    'Traceback (most recent call last):',
    '  File "/app/server.py", line 9, in serve',
    '    self.wfile.write(text)',
    exception,
  ]
  const noSpace = 'OSError: [Errno 28] No space left on device'
  const deadThread = ['Exception in thread Thread-1 (_autoTickThread):', ...traceback(noSpace)]
  const clientLeft = [...traceback('BrokenPipeError: [Errno 32] Broken pipe'), '-'.repeat(40)]
  const nodeCrash = (...error: readonly string[]): readonly string[] => [
    'Error: handled, and only logged',
    'file:///app/node.mjs:7',
    '    throw error',
    '    ^',
    ...error,
    '',
    'Node.js v20.19.0',
  ]

  test.each([
    ['a Python thread', [...deadThread, ...clientLeft], noSpace],
    ['the main thread of Python', ['up', ...traceback('AssertionError')], 'AssertionError'],
    ['Node', nodeCrash('', 'TypeError: no log', '    at f (node.mjs:7:5)'), 'TypeError: no log'],
    ['Node that throws a plain string', nodeCrash('no log'), 'no log'],
    ['Go', ['panic: no log', 'goroutine 1 [running]:', 'exit status 2'], 'panic: no log'],
    [
      'Rust',
      ["thread 'main' panicked at src/main.rs:4:5:", 'no log', 'note: run with RUST_BACKTRACE=1'],
      "thread 'main' panicked at src/main.rs:4:5: no log",
    ],
    [
      'Java',
      ['Exception in thread "raft" java.io.IOException: no log', '\tat Raft.run'],
      'Exception in thread "raft" java.io.IOException: no log',
    ],
  ])('an uncaught exception in %s is reported instead of the last log line', (_, output, logLine) => {
    expect(findLoggedError(output, true)).toMatchObject({ logLine, isFatal: true })
  })

  test('without an uncaught exception, an exited process is explained by its last line', () => {
    const output = [...traceback('KeyError: 1'), ...Array(5).fill('serving'), 'lease lost', '']
    expect(findLoggedError(output, true)).toEqual({ logLine: 'lease lost', isFatal: false })
  })

  test('for a running process, a dead thread is reported but a client disconnect is not', () => {
    expect(findLoggedError([...clientLeft, ...deadThread, ...clientLeft], false)?.logLine).toBe(noSpace)
    expect(findLoggedError([...clientLeft, 'serving'], false)).toBeUndefined()
  })
})

test.each([
  [
    'cas',
    'Traceback (most recent call last):',
    '  File "kv.py", line 9, in <module>',
    '    cas(7)',
    '  File "kv.py", line 4, in cas',
    '    d[k]',
    'KeyError: 7',
  ],
  [
    'Store.put',
    '    ^',
    'TypeError: no key',
    '    at JSON.parse (<anonymous>)',
    '    at Store.put (/app/s.js:3:9)',
    'Node.js v26.0.0',
  ],
  ['a.Log.append', 'Exception in thread "main" java.lang.IllegalStateException', '\tat a.Log.append(Log.java:7)'],
  [
    'main.(*Log).append',
    'panic: index out of range',
    'goroutine 1 [running]:',
    'panic({0x1})',
    'main.(*Log).append(0xc0, 0x3)',
  ],
])('the error that ends a log was thrown in %s', (place, ...log) => {
  expect(findLoggedError(log, true)?.thrownIn).toBe(place)
})

test("a panic from which Go's HTTP server has recovered is alarming, and not fatal", () => {
  const line = '12:00:00 http: panic serving 10.0.0.1:4: assignment to entry in nil map'
  expect(findAlarm(line)?.name).toBe('recovered-panic')
  expect(findLoggedError([line], false)).toEqual({ logLine: line, isFatal: false })
})
