/**
 * Recognizes Python, Node and Ruby exceptions in a log. Python and Node print several lines per exception, and only the
 * surrounding lines show whether it was caught.
 */

export interface LoggedException {
  /** The log line that names the exception: `OSError: [Errno 28] No space left on device`. */
  readonly text: string
  /**
   * Whether the exception ended a thread or the process. False for a plain Python traceback, which a handler may have
   * logged.
   */
  readonly isUncaught: boolean
}

const PYTHON_EXCEPTION = /^(?:[\w.]+\.)?[A-Z]\w*[a-z]\w*(?:: .*)?$|^[\w.]+\.(?:error|timeout)\b/
const NODE_ERROR = /^(?:Uncaught )?\[?\w*(?:Error|Exception)\b/
const RUBY_EXCEPTION = /^\S+:\d+:in .* \([A-Z][\w:]*\)$/
/** Python prints the cause of an exception first, and then this line. */
export const PYTHON_CHAIN = /^(During handling of the above exception|The above exception was the direct cause)/

/** A stateful parser for one log. Pass it the lines in order. */
export class ExceptionReader {
  private isInTraceback = false
  private isInThread = false
  private wasInThread = false
  /** For an uncaught error, Node prints a caret under the source line, then the error, and finally its own version. */
  private followsCaret = false
  private nodeError: string | undefined
  /** The message of an uncaught error may go on with lines that look like other errors. */
  private isInMessage = false

  /** Parses the next line of the log. Returns an exception if this line completes one. */
  read(text: string): LoggedException | undefined {
    if (RUBY_EXCEPTION.test(text)) return { text, isUncaught: true }
    // Python draws a margin beside a group of exceptions, and a wider one beside its members.
    if (/^ {4,}\| /.test(text)) return undefined
    return this.readPython(text.replace(/^ {2}\| /, '')) ?? this.readNode(text)
  }

  private readPython(text: string): LoggedException | undefined {
    if (/^Exception in thread .*:$|^Task exception was never retrieved/.test(text)) this.isInThread = true
    else if (PYTHON_CHAIN.test(text)) this.isInThread = this.wasInThread
    else if (text.endsWith('Traceback (most recent call last):')) this.isInTraceback = true
    else if (this.isInTraceback && PYTHON_EXCEPTION.test(text)) {
      const isUncaught = this.isInThread
      this.wasInThread = isUncaught
      this.isInTraceback = false
      this.isInThread = false
      return { text, isUncaught }
    }
    return undefined
  }

  private readNode(text: string): LoggedException | undefined {
    if (text.trim() === '') return undefined
    if (/^Node\.js v\d/.test(text) && this.nodeError !== undefined) return { text: this.nodeError, isUncaught: true }
    if (this.followsCaret || (NODE_ERROR.test(text) && !this.isInMessage)) this.nodeError = text
    this.isInMessage = this.followsCaret || (this.isInMessage && !/^\s+at /.test(text))
    this.followsCaret = /^\s*\^+$/.test(text)
    return undefined
  }
}

/** A frame of a stack trace of Node, the JVM, .NET, Ruby, PHP or Rust. */
const STACK_FRAME = /^\s+(at |\.\.\. \d+ |from \S+:\d|\d+: )|^#\d+ /
/** The other lines of a trace: the fields of a Node error, causes, and the details of a database error. */
const TRACE_DETAIL =
  /^(\s|[}\]]+$|Caused by:|Stack (back)?trace:|Emitted 'error' event|\[SQL: |\[parameters: |\(Background on|DETAIL: |HINT: |LINE \d)/
const NAMES_ERROR = /(error|exception)( \[\w+\])?(:|$)/i
/** A runtime prints such a line just before it aborts. */
const LAST_WORDS = /^(Fatal Python error: |FATAL ERROR: .*out of memory|\s+what\(\): )/
const MAX_MESSAGE_LINES = 10
/** How many lines such as "shutting down" may follow the exception that has ended a process. */
export const MAX_TRAILING_LINES = 3

/** Returns the first line of the stack trace in a JSON record, as pino, winston and Logback write it. */
export const readJsonException = (line: string): string | undefined => {
  if (!line.startsWith('{')) return undefined
  try {
    const { stack, stack_trace, err, error } = JSON.parse(line)
    const traces: unknown[] = [stack, stack_trace, err?.stack, error?.stack]
    return traces.find((one): one is string => typeof one === 'string' && /\n[ \t]+at /.test(one))?.split('\n')[0]
  } catch {
    return undefined
  }
}

/** Returns the first line of the exception whose trace or details end just before `end`. */
const findMessageBefore = (lines: readonly string[], end: number): string | undefined => {
  const isInTrace = (line: string): boolean => STACK_FRAME.test(line) || TRACE_DETAIL.test(line)
  let start = end
  while (start > 0 && isInTrace(lines[start - 1]!)) start--
  const trace = lines.slice(start, end)
  const before = lines.slice(Math.max(0, start - MAX_MESSAGE_LINES), start)
  if (!trace.some((line) => STACK_FRAME.test(line) || line.startsWith('Caused by:')))
    return readJsonException(before.at(-1) ?? '')
  const message = before.slice(before.findLastIndex((line) => STACK_FRAME.test(line)) + 1)
  return message.findLast((line) => NAMES_ERROR.test(line)) ?? message.at(-1)
}

/**
 * Returns the first line of the exception with which a log ends, or else its last line. A program that catches an
 * exception, logs it and exits leaves such a log. O(lines)
 * @param python the last exception of Python, and the index of its line
 */
export const findLastMessage = (
  lines: readonly string[],
  python?: { text: string; at: number },
): string | undefined => {
  const lastWords = lines.findLast((line) => LAST_WORDS.test(line))
  if (lastWords !== undefined) return lastWords
  if (python && lines.slice(python.at + 1).every((line) => TRACE_DETAIL.test(line))) return python.text
  for (let end = lines.length; end > 0 && end >= lines.length - MAX_TRAILING_LINES; end--) {
    const message = findMessageBefore(lines, end)
    if (message !== undefined) return message
    // A later complaint explains the exit better than an exception that the program may have survived.
    if (/error|fatal|fail/i.test(lines[end - 1]!)) break
  }
  return lines.findLast((line) => !STACK_FRAME.test(line))
}

const PYTHON_FRAME = /^[ |]*File ".*", line \d+, in (\S+)/
/** The function in a frame of Node, the JVM or .NET, and in one of Go. Frames of the runtime itself say nothing. */
const NAMED_FRAME =
  /^\s+at (?:async |new )?([^\s(]+) ?\((?!node:|<anon|native)|^(?!runtime\.|panic\()([\w./()*-]+\.[\w.]+)\(.*\)$/
const MAX_FRAMES = 40

/** Returns the function that has thrown the error in line `at`. Python prints its frames before the error. */
export const findThrowingFunction = (lines: readonly string[], at: number): string | undefined => {
  const before = lines.slice(Math.max(0, at - MAX_MESSAGE_LINES), at)
  if (/^\s/.test(before.at(-1) ?? '') && PYTHON_EXCEPTION.test(lines[at]!) && !STACK_FRAME.test(lines[at + 1] ?? ''))
    return before.flatMap((line) => PYTHON_FRAME.exec(line)?.[1] ?? []).at(-1)
  const [frame] = lines
    .slice(at + 1, at + MAX_FRAMES)
    .flatMap((line) => [NAMED_FRAME.exec(line)].filter((one) => one !== null))
  return frame && (frame[1] ?? frame[2])
}
