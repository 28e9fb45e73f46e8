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
const RUBY_EXCEPTION = /^\S+\.rb>?:\d+:in .* \([A-Z][\w:]*\)$/

/** A stateful parser for one log. Pass it the lines in order. */
export class ExceptionReader {
  private isInTraceback = false
  private isInThread = false
  /** For an uncaught error, Node prints a caret under the source line, then the error, and finally its own version. */
  private followsCaret = false
  private nodeError: string | undefined

  /** Parses the next line of the log. Returns an exception if this line completes one. */
  read(text: string): LoggedException | undefined {
    if (RUBY_EXCEPTION.test(text)) return { text, isUncaught: true }
    return this.readPython(text) ?? this.readNode(text)
  }

  private readPython(text: string): LoggedException | undefined {
    if (/^Exception in thread .*:$|^Task exception was never retrieved/.test(text)) this.isInThread = true
    else if (text.endsWith('Traceback (most recent call last):')) this.isInTraceback = true
    else if (this.isInTraceback && PYTHON_EXCEPTION.test(text)) {
      const isUncaught = this.isInThread
      this.isInTraceback = false
      this.isInThread = false
      return { text, isUncaught }
    }
    return undefined
  }

  private readNode(text: string): LoggedException | undefined {
    if (text.trim() === '') return undefined
    if (/^Node\.js v\d/.test(text) && this.nodeError !== undefined) return { text: this.nodeError, isUncaught: true }
    if (this.followsCaret || NODE_ERROR.test(text)) this.nodeError = text
    this.followsCaret = /^\s*\^+$/.test(text)
    return undefined
  }
}
