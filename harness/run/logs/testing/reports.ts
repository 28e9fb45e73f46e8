/** For tests: reports as GCC 16, Go 1.27, Rust 1.100, Java 25, Python 3.15 and Node 26 print them, shortened. */

export const USE_AFTER_FREE = `=================================================================
==23262==ERROR: AddressSanitizer: heap-use-after-free on address 0x7bf60a5e0014 at pc 0x55fd0ae0327e bp 0x7ffcc16be550
READ of size 4 at 0x7bf60a5e0014 thread T0
    #0 0x55fd0ae0327d in apply_entry /src/a.c:7
    #1 0x55fd0ae034cf in main /src/a.c:10

0x7bf60a5e0014 is located 4 bytes inside of 8-byte region [0x7bf60a5e0010,0x7bf60a5e0018)
freed by thread T0 here:
    #0 0x7fd60b924b4f in free ../../../../libsanitizer/asan/asan_malloc_linux.cpp:51
    #1 0x55fd0ae034c0 in main /src/a.c:10

SUMMARY: AddressSanitizer: heap-use-after-free /src/a.c:7 in apply_entry
Shadow bytes around the buggy address:
==23262==ABORTING`

const LEAK = `==23291==ERROR: LeakSanitizer: detected memory leaks

Direct leak of 40 byte(s) in 1 object(s) allocated from:
    #0 0x7f6b49b25a9f in malloc ../../../../libsanitizer/asan/asan_malloc_linux.cpp:67
    #1 0x55dd4af3a304 in load_page /src/a.c:8

Direct leak of 8 byte(s) in 1 object(s) allocated from:
    #0 0x7f6b49b25a9f in operator new(unsigned long) ../../../../libsanitizer/asan/asan_new_delete.cpp:86
    #1 0x55dd4af3a304  (/bin/db+0x1304)

SUMMARY: AddressSanitizer: 48 byte(s) leaked in 2 allocation(s).`

const THREAD_RACE = `==================
WARNING: ThreadSanitizer: data race (pid=23310)
  Read of size 4 at 0x555555558074 by thread T2:
    #0 bump /src/a.c:6 (ts+0x1210)

  Previous write of size 4 at 0x555555558074 by thread T1:
    #0 bump /src/a.c:6 (ts+0x1228)

  Thread T2 (tid=23313, running) created by main thread at:
    #0 pthread_create ../../../../libsanitizer/tsan/tsan_interceptors_posix.cpp:1078 (libtsan.so.2+0x5de76)
    #1 main /src/a.c:12 (ts+0x13bf)

SUMMARY: ThreadSanitizer: data race /src/a.c:6 in bump
==================`

export const GO_RACE = `==================
WARNING: DATA RACE
Write at 0x00c000094008 by goroutine 8:
  main.(*store).compact()
      /src/r.go:5 +0x30

Previous write at 0x00c000094008 by goroutine 7:
  runtime.mapassign_faststr()
      /usr/local/go/src/internal/runtime/maps/runtime_faststr.go:263 +0x0
  main.(*store).put()
      /src/r.go:4 +0x44

Goroutine 8 (running) created at:
  sync.(*WaitGroup).Go()
      /usr/local/go/src/sync/waitgroup.go:238 +0x72
==================`

/** Only Clang has this sanitizer. */
const UNINITIALIZED = `==7==WARNING: MemorySanitizer: use-of-uninitialized-value
    #0 0x4a1b2c in checksum /src/a.c:14:7

SUMMARY: MemorySanitizer: use-of-uninitialized-value /src/a.c:14:7 in checksum`

export const C_ASSERTION = "db: a.c:15: main: Assertion `c==7' failed."

const PYTHON = `Traceback (most recent call last):
  File "/src/p.py", line 2, in commit
    assert n > 1
           ^^^^^
AssertionError`

const OVERFLOW = "runtime error: signed integer overflow: 2147483647 + 2 cannot be represented in type 'int'"
const JAVA = 'java.lang.AssertionError: term went back'
const NODE = 'AssertionError [ERR_ASSERTION]: 1 == 2'
const ASSERTION = 'logged-assertion'

/** Each log, with the type, the message and the place of its anomaly. */
export const reports: readonly (readonly [type: string, message: string, place: string | undefined, log: string])[] = [
  ['sanitizer-report', 'AddressSanitizer: heap-use-after-free', 'apply_entry', USE_AFTER_FREE],
  ['sanitizer-report', 'LeakSanitizer: detected memory leaks', 'db+0x1304 and load_page', LEAK],
  ['sanitizer-report', 'MemorySanitizer: use-of-uninitialized-value', 'checksum', UNINITIALIZED],
  ['sanitizer-report', OVERFLOW, 'a.c:13', `src/a.c:13:26: ${OVERFLOW}`],
  ['data-race', 'ThreadSanitizer: data race', 'bump', THREAD_RACE],
  ['data-race', 'DATA RACE', 'main.(*store).compact and main.(*store).put', GO_RACE],
  [ASSERTION, "Assertion `c==7' failed", 'a.c', C_ASSERTION],
  [
    ASSERTION,
    'assertion failed: 3 > 2',
    'main.commit',
    'panic: assertion failed: 3 > 2\n\ngoroutine 1 [running]:\nmain.commit()\n\t/src/r.go:6 +0x131',
  ],
  [ASSERTION, 'assertion failed: n > 3', 's.rs', "thread 'main' (9) panicked at s.rs:1:102:\nassertion failed: n > 3"],
  [
    ASSERTION,
    'assertion `left == right` failed',
    's.rs:4',
    "thread '<unnamed>' (9) panicked at s.rs:4:75:\nassertion `left == right` failed\n  left: 1\n right: 2",
  ],
  [ASSERTION, JAVA, 'J.commit', `${JAVA}\n\tat J.commit(J.java:1)`],
  [ASSERTION, JAVA, 'J.commit', `Exception in thread "main" ${JAVA}\n\tat J.commit(J.java:1)`],
  [ASSERTION, 'assert n > 1', 'commit', PYTHON],
  [ASSERTION, NODE, 'commit', `request failed: ${NODE}\n    at commit (/src/n.cjs:1:58)`],
  [ASSERTION, NODE, undefined, JSON.stringify({ level: 50, err: { stack: `${NODE}\n    at commit (n.cjs:1:58)` } })],
  [ASSERTION, 'Assertion failed: term went back', undefined, 'Assertion failed: term went back'],
]

/** Lines of healthy programs, and of programs that only mention a report. */
export const harmlessLines = [
  'FATAL:  terminating connection due to administrator command',
  '{"level":"info","msg":"stored comment: WARNING: DATA RACE"}',
  '10.0.0.9 - - "GET /?q===1==ERROR: AddressSanitizer: heap-use-after-free HTTP/1.1" 200',
  'ERROR:  duplicate key "java.lang.AssertionError: x"',
  'JVM arguments: -ea -XX:AbortVMOnException=java.lang.AssertionError',
  'ASAN_OPTIONS=detect_leaks=1; built with AddressSanitizer',
  '==1==ERROR: AddressSanitizer: allocator is out of memory trying to allocate 0x100000 bytes',
  '==1==ERROR: AddressSanitizer failed to allocate 0xdfff0001000 bytes',
  '==1==LeakSanitizer has encountered a fatal error.',
  'FATAL: ThreadSanitizer: unexpected memory mapping 0x5b6d-0x5b6e',
  'panic: interface conversion: type assertion failed',
  'handler.go:31: runtime error: index out of range [3] with length 3',
  '2027/01/09 12:00:00 eval.go:41: runtime error: unknown function foo in a script',
  'rule.lua:3: runtime error: no such key',
  '12:00:00 INFO login refused, because Assertion failed: wrong audience',
  'SAML assertion failed validation for user 7',
  '    raise AssertionError("unreachable")',
  "thread 'main' panicked at src/main.rs:4:5:\ncalled `Option::unwrap()` on a `None` value",
]
