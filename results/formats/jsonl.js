/**
 * schism's own format: one JSON event per line, with `type`, `process` and `f`, and optionally `index`, `time`, `key`,
 * `value`, `node`, `servedBy` and `error`. Unknown fields are ignored with a note.
 */
import { excerpt } from './format.ts';
import { FormatError } from './format-error.ts';
import { eventFieldNames, toEvent } from './jepsen.ts';
import { JsonLineScanner } from './jsonl-scan.ts';
import { readLines } from './lines.ts';
import { refuseDeepFields, refuseRoundedNumbers } from './rounded-numbers.ts';
export const jsonl = {
    name: 'jsonl',
    summary: 'JSON lines: {"type", "process", "f", "value", …}, as schism writes them',
    jepsen: false,
    recognises: (head) => /^\s*\{\s*("|\}|$)/.test(head),
    read: (source, sink) => {
        const scan = new JsonLineScanner();
        const event = (line) => parseLineSlowly(line, source, sink);
        readLines(source, sink, event, () => {
            while (scan.scan(source.bytes, source.at)) {
                sink.add(scan.event, source.line);
                source.newline(scan.at - 1);
            }
        });
    },
};
/** The slow path: parses one line with `JSON.parse`. */
const parseLineSlowly = (line, source, sink) => {
    if (line.trim() === '')
        return undefined;
    let parsed;
    try {
        parsed = JSON.parse(line);
    }
    catch {
        throw new FormatError(`found ${excerpt(line)}: expected one JSON object`);
    }
    if (typeof parsed !== 'object' || parsed === null || Array.isArray(parsed))
        throw new FormatError(`found ${excerpt(line)}: expected one JSON object`);
    const map = parsed;
    refuseRoundedNumbers([map.key, map.value], line);
    refuseDeepFields(map);
    const event = toEvent(map);
    for (const field in parsed)
        if (!eventFieldNames.has(field))
            sink.unknownField(field, source.line);
    return event;
};
