import { formatPoll } from './polls.ts';
import { formatValue, printableLine } from './text.ts';
const NO_FOCUS = { words: new Set(), others: [] };
const SEPARATOR = ' · ';
/** A text has room for fewer micro-operations than this, so the search for those that fit stops here. */
const CANDIDATES_MAX = 30;
const OTHERS_MAX = 1000;
/** Uses the reasons of the operation's own edges if it has any, because the summary covers all operations. */
export const findFocus = (operation, all, { summary, edges = [] }) => {
    const { index } = operation.invoke;
    const own = edges.filter(({ from, to }) => from === index || to === index);
    const explanation = own.length > 0 ? own.map(({ why }) => why).join(' ') : summary;
    return {
        words: new Set(splitWords(explanation.replaceAll(/\b(process|operation) \d+/g, ''))),
        others: all
            .filter((other) => other !== operation)
            .flatMap(({ invoke, completion }) => readTransaction(completion?.value ?? invoke.value) ?? [])
            .slice(0, OTHERS_MAX),
    };
};
/** Returns at most `width` characters, or undefined if the value is not a transaction. */
export const formatTransaction = (value, width, focus = NO_FOCUS) => {
    const steps = readTransaction(value);
    if (steps === undefined)
        return undefined;
    const listWidth = Math.max(12, Math.floor(width / steps.length));
    const texts = steps.map((step) => formatStep(step, listWidth, focus));
    const whole = texts.join(SEPARATOR);
    if (whole.length <= width)
        return whole;
    const ranked = steps
        .map((step, at) => ({ at, score: relevance(step, focus) }))
        .toSorted((a, b) => b.score - a.score)
        .slice(0, CANDIDATES_MAX);
    const kept = [];
    for (const { at } of ranked) {
        if (kept.length > 0 && joinKept(texts, [...kept, at], SEPARATOR).length > width)
            break;
        kept.push(at);
    }
    return printableLine(joinKept(texts, kept, SEPARATOR), width);
};
const readTransaction = (value) => Array.isArray(value) && value.length > 0 && value.every(isMicroOperation) ? value : undefined;
/** Accepts `[f, key, value]`, Elle's `["delete", key]` and `["rp", predicate, rows]`, and Kafka's `["poll", messages]`. */
const isMicroOperation = (step) => Array.isArray(step) &&
    (formatPoll([step]) !== undefined ||
        (step.length === (step[0] === 'delete' ? 2 : 3) &&
            typeof step[0] === 'string' &&
            (step[0] === 'rp' || typeof step[1] === 'string' || typeof step[1] === 'number')));
const splitWords = (text) => text.match(/[\p{L}\d_]+(\.\d+)?/gu) ?? [];
const isMentioned = (value, { words }) => {
    if (typeof value !== 'string' && typeof value !== 'number')
        return false;
    const parts = splitWords(String(value));
    return parts.length > 0 && parts.every((part) => words.has(part));
};
/** A micro-operation matters most if the explanation names its key, and next if it conflicts with another transaction. */
const relevance = ([f, key, argument], focus) => {
    const conflicts = focus.others.some((other) => other[1] === key && (f !== 'r' || other[0] !== 'r'));
    const hasNamedValue = [argument].flat().some((element) => isMentioned(element, focus));
    return (isMentioned(key, focus) ? 4 : 0) + (conflicts ? 2 : 0) + (hasNamedValue ? 1 : 0);
};
const formatStep = (step, width, focus) => {
    const poll = formatPoll([step]);
    if (poll !== undefined)
        return printableLine(poll);
    const [f, key, argument] = step;
    const name = typeof key === 'object' ? formatValue(key, 24) : printableLine(String(key), 24);
    const target = `${printableLine(f, 12)} ${name}`;
    if (f === 'w' && argument === null)
        return `${target} nil`;
    return argument == null ? target : `${target} ${formatArgument(argument, width, focus)}`;
};
/** A long list keeps its last element, which identifies the version that was read, and two that the explanation names. */
const formatArgument = (argument, width, focus) => {
    if (!Array.isArray(argument) || argument.some((item) => typeof item === 'object'))
        return formatValue(argument, width);
    const texts = argument.map((item) => formatValue(item, 20));
    const whole = `[${texts.join(', ')}]`;
    if (whole.length <= width)
        return whole;
    const named = [...argument.keys()].filter((at) => isMentioned(argument[at], focus)).slice(-2);
    return `[${joinKept(texts, [...named, argument.length - 1], ', ')}]`;
};
/** Joins the texts at the kept positions in their original order, with one `…` for each gap. */
const joinKept = (texts, kept, separator) => {
    const sorted = [...new Set(kept)].sort((a, b) => a - b);
    const parts = sorted.flatMap((at, n) => at > (sorted[n - 1] ?? -1) + 1 ? ['…', texts[at]] : [texts[at]]);
    return [...parts, ...(sorted.at(-1) < texts.length - 1 ? ['…'] : [])].join(separator);
};
