/**
 * The formats in which sanitizers, race detectors and assertions report a bug. A line that only mentions such a report,
 * for example inside quotes, fits none of them.
 */
import { findThrowingFunction } from './exceptions.ts'
import type { LogReportType } from './log-events.ts'

export interface ReportStart {
  readonly type: LogReportType
  readonly match: string
  readonly message: string
  readonly place?: string | undefined
}

/** These errors of a sanitizer say that memory ran out, or that the process has aborted or lost a mapped file. */
const NO_MEMORY_BUG = 'allocator is out of memory|out[ -]of[ -]memory|[Ff]ailed to |.*rss limit|ABRT|BUS'

/** The endings of C, C++ and their generators. Go's logger and interpreters also print `FILE:LINE: runtime error`. */
const C_FILE = '[cChH](?:c|h|pp|xx|[+][+])?|[it]pp|tcc|in[cl]|def|mm?|cuh?|cppm|ixx|yy?|ll?|rl|re|pyx|xs'

/** Nothing but a logger's time, level and fields in brackets stands before this place. */
const AFTER_PREFIX = String.raw`(?=Assertion)(?<=^(?:(?:\[[^\][]*\]|\d[\d:./TZ,+-]*|[A-Z]{4,8}:?) +)*)`

/**
 * Each matches the first line of a report, and captures its message. A logger may put a prefix before most of them.
 * The group `file` is the place of a report without a stack trace.
 */
const formats: readonly (readonly [LogReportType, RegExp])[] = [
  ['data-race', /WARNING: (?<message>DATA RACE)$/],
  ['data-race', /WARNING: (?<message>ThreadSanitizer: data race)[^=]* \(pid=\d+\)$/],
  ['sanitizer', /WARNING: (?<message>ThreadSanitizer: [^=]+) \(pid=\d+\)$/],
  ['sanitizer', /==\d+== ?WARNING: (?<message>MemorySanitizer: use-of-uninitialized-value)/],
  [
    'sanitizer',
    new RegExp(`==\\d+== ?ERROR: (?<message>\\w+Sanitizer: (?!${NO_MEMORY_BUG})[\\w-]+(?: (?!on |0x)[a-z-]+)*)`),
  ],
  ['sanitizer', new RegExp(String.raw`(?<!\S)(?<file>\S+\.(?:${C_FILE}):\d+)(?::\d+)?: (?<message>runtime error: .+)`)],
  // glibc and libstdc++; musl, macOS and console.assert; glog and Abseil.
  ['assertion', /(?<!\S)(?<file>\S+):\d+: .*?(?<message>Assertion [`'].*' failed)\.$/],
  ['assertion', new RegExp(`${AFTER_PREFIX}(?<message>Assertion failed(?:: .*)?)$`)],
  ['assertion', /^F\d{4,8} [\d:.]+ +\d+ (?<file>\S+):\d+\] (?<message>Check failed: .*)/],
  // Go has no assertions of its own. A failed type assertion is an ordinary panic.
  ['assertion', /(?<!\S)panic(?: serving \S+)?: (?<message>[^"]*?(?<![Tt]ype )[Aa]ssertion (?:failed|failure).*)/],
  // Rust before 1.73; Java; Node; Python.
  ['assertion', /panicked at '(?<message>assertion failed: .*?)(?:', (?<file>\S+):\d+:\d+)?$/],
  ['assertion', /(?:^Exception in thread ".*" |(?<!\S))(?<message>java\.lang\.AssertionError(?:: .*)?)$/],
  ['assertion', /(?<!\S)(?<message>AssertionError \[ERR_ASSERTION\]: .*)/],
  ['assertion', new RegExp(String.raw`(?:^ +\| |${AFTER_PREFIX})(?<message>AssertionError(?:: .*)?)$`)],
  // PostgreSQL, Redis and InnoDB.
  ['assertion', /^TRAP: (?<message>(?:failed Assert|FailedAssertion)\(.*?), Line: \d+/],
  ['assertion', /# ==> (?<file>\S+):\d+ (?<message>'.*' is not true)$/],
  ['assertion', /InnoDB: (?<message>Failing assertion: .*)/],
]

/** Every format has one of these words, and nearly no other line does. */
export const REPORT_WORDS = /Sanitizer: |DATA RACE|runtime error: |[Aa]ssert|Check failed: |is not true|panicked at /

/** The longest `match` that is needed to tell a report from its echo. */
const MATCH_LENGTH = 120

/** Takes quadratic time in the worst case, so the caller limits the length of the line. */
export const findReportStart = (line: string): ReportStart | undefined => {
  const quote = line.indexOf('"')
  for (const [type, format] of formats) {
    const found = format.exec(line)
    if (found === null || (quote >= 0 && quote < found.index)) continue
    const { message, file } = found.groups!
    return { type, match: found[0].slice(0, MATCH_LENGTH), message: message!, place: file && withoutFolder(file) }
  }
  return undefined
}

const withoutFolder = (path: string): string => path.slice(path.lastIndexOf('/') + 1)

/** Rust prints the place of a panic, and its message on the next line. */
export const RUST_PANIC = /^thread '.*' (?:\(\d+\) )?panicked at (?<file>\S+):(?<line>\d+):\d+:$/

export const findRustAssertion = (panic: string, message: string): ReportStart | undefined => {
  if (!/^(assertion (failed|`left \S+ right` failed)|internal error: entered unreachable code)/.test(message)) return
  const { file, line } = RUST_PANIC.exec(panic)!.groups!
  // Without its expression, only the line tells an assertion from others in the file.
  const place = message.startsWith('assertion failed: ') ? file : `${file}:${line}`
  return { type: 'assertion', match: message.slice(0, MATCH_LENGTH), message, place }
}

/** The lines that continue a report: frames, details, and the headings between its stacks. */
export const REPORT_PART =
  /^(\s|$|=====|==\d+==|SUMMARY: \w+Sanitizer|(READ|WRITE) of size|0x[\da-f]+ is located|(Direct|Indirect) leak of|[\w ]+ by (main )?(thread|goroutine)\b.*:$|[Gg]oroutine \d+ |created by |stack backtrace:|[\w./()*[\]-]+\.[\w.[\]]+\(.*\)$)/

/** The last line of a report of a sanitizer or of Go's race detector. */
export const REPORT_END = /^(SUMMARY: \w+Sanitizer|={18}$)/

/** `#1 0x4f2 in load_page /src/a.c:8`, `#0 bump a.c:6 (db+0x1210)`, `#2 0x4f2 (/bin/db+0x1210)`, `  main.put()`. */
const FRAME = /^\s+#\d+ (?:0x[\da-f]+ +)?(?:in |<null> <null> )?(?:\((\S+\+0x[\da-f]+)\)|([^\s(]+))|^ {2}(\S+)\(\)$/
const OF_RUNTIME =
  /^(_|operator$|std::|(core|alloc)::|runtime\.|internal\/|sync[./]|lib[a-z]*san\.|(m|c|re)alloc$|free$|pthread_|mem(cpy|move|set|cmp)$|str(n?(cpy|cmp|cat|dup)|len)$)/

/** Returns the innermost function of each stack, apart from those of the runtime. */
const listStackTops = (lines: readonly string[]): readonly string[] => {
  const tops: string[] = []
  let needsTop = true
  for (const line of lines) {
    const [, address, native, go] = FRAME.exec(line.replaceAll('(anonymous namespace)::', '')) ?? []
    const name = address === undefined ? (native ?? go) : withoutFolder(address)
    if (line === '') needsTop = true
    if (name === undefined || !needsTop || OF_RUNTIME.test(name)) continue
    tops.push(name)
    needsTop = false
  }
  return tops
}

/**
 * Returns the functions that identify a report: both accesses of a race, all leaks, or else the innermost frame.
 * @param at the index of the report's first line; Python prints its frames before that
 */
export const findReportPlace = (start: ReportStart, lines: readonly string[], at: number): string | undefined => {
  if (start.type === 'assertion') return start.place ?? findThrowingFunction(lines, at)
  const stacks = start.type === 'data-race' ? 2 : start.message.startsWith('Leak') ? Infinity : 1
  return start.place ?? ([...new Set(listStackTops(lines).slice(0, stacks))].sort().join(' and ') || undefined)
}
