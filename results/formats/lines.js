import { FormatError } from './format-error.ts';
/** Builds a format from a parser for single lines. */
export const lineFormat = ({ event, ...format }) => ({
    ...format,
    read: (source, sink) => readLines(source, sink, event),
});
/**
 * Reads a source line by line.
 * @param fast an optional fast path that consumes as many lines as it can; `event` parses the lines that it leaves
 */
export const readLines = (source, sink, event, fast) => {
    for (;;) {
        fast?.();
        const newline = source.bytes.indexOf(NEWLINE, source.at);
        if (newline >= 0 && newline < source.end) {
            take(source, sink, parse(source, newline, event));
            source.newline(newline);
        }
        else if (!source.readMore())
            break;
    }
    let last;
    try {
        last = event(source.text(source.at, source.end));
    }
    catch (error) {
        if (!(error instanceof FormatError))
            throw error;
        sink.note(`${source.name}:${source.line}: the last line is cut off and was left out`);
    }
    take(source, sink, last);
};
const NEWLINE = 10;
const take = (source, sink, event) => {
    if (event !== undefined)
        sink.add(event, source.line);
};
const parse = (source, end, event) => {
    try {
        return event(source.text(source.at, end));
    }
    catch (error) {
        if (error instanceof FormatError)
            throw new FormatError(`${source.name}:${source.line}: ${error.message}`);
        throw error;
    }
};
