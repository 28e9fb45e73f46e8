/**
 * Recognizes Python, Node and Ruby exceptions in a log. Python and Node print several lines per exception, and only the
 * surrounding lines show whether it was caught.
 */
const PYTHON_EXCEPTION = /^(?:[\w.]+\.)?[A-Z]\w*[a-z]\w*(?:: .*)?$|^[\w.]+\.(?:error|timeout)\b/;
const NODE_ERROR = /^(?:Uncaught )?\[?\w*(?:Error|Exception)\b/;
const RUBY_EXCEPTION = /^\S+\.rb:\d+:in .* \([A-Z][\w:]*\)$/;
/** A stateful parser for one log. Pass it the lines in order. */
export class ExceptionReader {
    isInTraceback = false;
    isInThread = false;
    /** For an uncaught error, Node prints a caret under the source line, then the error, and finally its own version. */
    followsCaret = false;
    nodeError;
    /** Parses the next line of the log. Returns an exception if this line completes one. */
    read(text) {
        if (RUBY_EXCEPTION.test(text))
            return { text, isUncaught: true };
        return this.readPython(text) ?? this.readNode(text);
    }
    readPython(text) {
        if (/^Exception in thread .*:$|^Task exception was never retrieved/.test(text))
            this.isInThread = true;
        else if (text.endsWith('Traceback (most recent call last):'))
            this.isInTraceback = true;
        else if (this.isInTraceback && PYTHON_EXCEPTION.test(text)) {
            const isUncaught = this.isInThread;
            this.isInTraceback = false;
            this.isInThread = false;
            return { text, isUncaught };
        }
        return undefined;
    }
    readNode(text) {
        if (text.trim() === '')
            return undefined;
        if (/^Node\.js v\d/.test(text) && this.nodeError !== undefined)
            return { text: this.nodeError, isUncaught: true };
        if (this.followsCaret || NODE_ERROR.test(text))
            this.nodeError = text;
        this.followsCaret = /^\s*\^+$/.test(text);
        return undefined;
    }
}
