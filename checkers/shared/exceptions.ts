/**
 * Recognizes the exceptions of Python, Node and Ruby in a log. Python and Node print several lines for one, and only
 * the lines around its name tell whether anything caught it.
 */

export interface LoggedException {
  /** The line that names it: `OSError: [Errno 28] No space left on device`. */
  readonly text: string
  /** Whether it ended a thread or the process. A plain traceback of Python may also come from a handler. */
  readonly isUncaught: boolean
}

const PYTHON_EXCEPTION = /^(?:[\w.]+\.)?[A-Z]\w*[a-z]\w*(?:: .*)?$|^[\w.]+\.(?:error|timeout)\b/
const NODE_ERROR = /^(?:Uncaught )?\[?\w*(?:Error|Exception)\b/
const RUBY_EXCEPTION = /^\S+\.rb:\d+:in .* \([A-Z][\w:]*\)$/

/** Reads the lines of one log in their order. */
export class ExceptionReader {
  private isInTraceback = false
  private isInThread = false
  /** Node marks the place of an uncaught error with a caret, then prints the error, and its own version last. */
  private followsCaret = false
  private nodeError: string | undefined

  /** @returns the exception that this line completes */
  read(text: string): LoggedException | undefined {
    if (RUBY_EXCEPTION.test(text)) return { text, isUncaught: true }
    return this.readPython(text) ?? this.readNode(text)
  }

  private readPython(text: string): LoggedException | undefined {
    if (/^Exception in thread .*:$|^Task exception was never retrieved/.test(text))
      this.isInThread = true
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
    if (/^Node\.js v\d/.test(text) && this.nodeError !== undefined)
      return { text: this.nodeError, isUncaught: true }
    if (this.followsCaret || NODE_ERROR.test(text)) this.nodeError = text
    this.followsCaret = /^\s*\^+$/.test(text)
    return undefined
  }
}
