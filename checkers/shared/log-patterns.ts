/**
 * Finds lines in the logs of nodes that no healthy program prints: panics, uncaught exceptions, data races, failed
 * assertions, out-of-memory errors. These patterns are loose; `log-formats.ts` has those that fail a run.
 */
import {
  ExceptionReader,
  findLastMessage,
  findThrowingFunction,
  MAX_TRAILING_LINES,
  PYTHON_CHAIN,
  readJsonException,
} from './exceptions.ts'

/** The first matching pattern wins, so the more specific ones come first. */
const patterns: readonly { readonly name: string; readonly pattern: RegExp }[] = [
  { name: 'data-race', pattern: /WARNING: (DATA RACE|ThreadSanitizer: data race)/ },
  {
    name: 'sanitizer',
    pattern:
      /(Address|Leak|Memory|Thread|UndefinedBehavior)Sanitizer: |runtime error: .*(overflow|out of bounds|null pointer)/,
  },
  {
    name: 'deadlock',
    pattern: /all goroutines are asleep - deadlock!|POTENTIAL DEADLOCK|Found one Java-level deadlock/,
  },
  {
    name: 'out-of-memory',
    pattern:
      /java\.lang\.OutOfMemoryError|fatal error: (runtime: )?out of memory|std::bad_alloc|Out of memory: Kill(ed)? process|memory allocation of \d+ bytes failed/,
  },
  {
    name: 'corruption',
    pattern:
      /checksum mismatch|crc mismatch|data (inconsistency|corruption) detected|found data inconsistency|database (disk image|file) is (malformed|corrupt)|invalid page in block/i,
  },
  {
    name: 'assertion',
    pattern:
      /Assertion [`'"(].*failed|assertion failed|ASSERTION FAILED|java\.lang\.AssertionError|TRAP: (FailedAssertion|failed Assert)|Invariant failure/i,
  },
  {
    name: 'panic',
    pattern:
      /^panic: |"level":"(panic|fatal|dpanic)"|thread '.*' (\(\d+\) )?panicked at|^fatal error: |kernel panic|\bPANIC: /,
  },
  {
    name: 'segmentation-fault',
    pattern: /SIGSEGV|segmentation (fault|violation)|SIGBUS|SIGABRT|REDIS BUG REPORT START|crashed by signal/i,
  },
  { name: 'uncaught-exception', pattern: /^Exception in thread ".*" \S|Fatal error: +Uncaught / },
  { name: 'recovered-panic', pattern: /\bhttp2?: panic serving / },
]

/** The patterns that do not imply a crash: a program may keep running after it logs them. */
const SURVIVABLE = ['data-race', 'corruption', 'recovered-panic']

const MAX_QUOTE_LENGTH = 200

const quote = (text: string): string =>
  text.length <= MAX_QUOTE_LENGTH ? text.trim() : `${text.slice(0, MAX_QUOTE_LENGTH - 1).trim()}…`

const matchPattern = (text: string): string | undefined => patterns.find(({ pattern }) => pattern.test(text))?.name

/** Every alarming line has one of these words. This saves most lines the patterns. */
const ALARM_WORDS =
  /race|sanitizer|runtime error|deadlock|memory|bad_alloc|mismatch|inconsistency|corrupt|malformed|invalid page|assert|invariant|panic|fatal|sig(segv|bus|abrt|nal)|segmentation|bug report|exception in/i

/** Returns the kind of an alarming line, and the words that show it. */
export const findAlarm = (text: string): { readonly name: string; readonly match: string } | undefined => {
  if (!ALARM_WORDS.test(text)) return undefined
  const found = patterns.find(({ pattern }) => pattern.test(text))
  return found && { name: found.name, match: found.pattern.exec(text)![0] }
}

/** The line of a log that best explains why a node failed. */
export interface LoggedError {
  readonly logLine: string
  /** Whether the line shows an error that ends a thread or a process, such as a panic or an uncaught exception. */
  readonly isFatal: boolean
  /** The function that has thrown the error, if the log has a stack trace. */
  readonly thrownIn?: string
}

/** Matches the exceptions that a healthy Python server logs when a client times out and disconnects. */
const CLIENT_DISCONNECT = /^(BrokenPipeError|ConnectionResetError|ConnectionAbortedError)\b/

/** Whether a line only shows code, as Node does above a caret and Python does below the name of a file. */
const isCode = (lines: readonly string[], at: number): boolean =>
  /^\s+at /.test(lines[at]!) ||
  /^\s*\^+$/.test(lines[at + 1] ?? '') ||
  (/^ {4}/.test(lines[at]!) && /^ {2}File "/.test(lines[at - 1] ?? ''))

/**
 * Returns the first fatal error in the output of one process or, if there is none, the last non-fatal error. The first
 * is preferred because later errors are usually its consequences. O(lines × patterns).
 * @param hasEnded whether the process has ended; if so, the end of its log is the fallback
 */
export const findLoggedError = (output: readonly string[], hasEnded: boolean): LoggedError | undefined => {
  const lines = output.map((line) => line.trimEnd()).filter((line) => line !== '')
  const reader = new ExceptionReader()
  const fatal: string[] = []
  let other: string | undefined
  let last: { text: string; at: number } | undefined
  for (const [at, line] of lines.entries()) {
    const exception = reader.read(line)
    // Python does not mark an uncaught exception in the main thread.
    const isLast = hasEnded && at >= lines.length - 1 - MAX_TRAILING_LINES
    if (exception !== undefined) {
      if (PYTHON_CHAIN.test(lines[at + 1] ?? '')) continue
      last = { text: exception.text, at }
      if (exception.isUncaught || isLast) fatal.push(exception.text)
      else if (!CLIENT_DISCONNECT.test(exception.text)) other = exception.text
      continue
    }
    const name = matchPattern(line)
    if (name === undefined || isCode(lines, at)) continue
    if (SURVIVABLE.includes(name)) other = line
    // Redis prints a banner first and Rust a source location; the message is on the next line.
    else fatal.push(/ASSERTION FAILED|BUG REPORT START|panicked at .*:$/.test(line) ? joinNext(lines, at) : line)
  }
  const cause = fatal.find((text) => !CLIENT_DISCONNECT.test(text)) ?? (hasEnded ? fatal[0] : undefined)
  const text = cause ?? (hasEnded ? findLastMessage(lines, last) : other)
  if (text === undefined) return undefined
  const at = lines.lastIndexOf(text)
  const thrownIn = hasEnded && at >= 0 ? findThrowingFunction(lines, at) : undefined
  return {
    logLine: quote(readJsonException(text) ?? text),
    isFatal: cause !== undefined,
    ...(thrownIn && { thrownIn }),
  }
}

const joinNext = (lines: readonly string[], at: number): string => lines.slice(at, at + 2).join(' ')
