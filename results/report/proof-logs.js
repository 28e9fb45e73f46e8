/** If there are at most this many log lines, all of them are shown. */
const ALL_MAX = 12;
const SELECTED_MAX = 6;
const DATA_LOSS = /\b(flushing|truncat|discard|roll(ed|ing)? ?back|overwrit|corrupt|full resync)/i;
const ROLE_CHANGE = /\b((?<!-)leader|elected|promot|switch-master|master mode|term\b|step(ped|ping)? down)/i;
const relevance = ({ text, trouble }) => (DATA_LOSS.test(text) ? 3 : 0) + (ROLE_CHANGE.test(text) ? 2 : 0) + (trouble ? 1 : 0);
/**
 * Returns the log lines printed during the span, in time order. If there are many, keeps only lines about discarded data,
 * role changes and errors. Lines that differ only in their numbers then appear once.
 */
export const selectProofLines = ([from, to], logs) => {
    const printed = logs
        .flatMap(({ lines }) => lines)
        .filter(({ at }) => at !== undefined && at >= from && at <= to)
        .toSorted((a, b) => a.at - b.at);
    if (printed.length <= ALL_MAX)
        return printed;
    const firstByPattern = new Map(printed.toReversed().map((line) => [line.text.replaceAll(/\d+/g, ''), line]));
    return [...firstByPattern.values()]
        .filter((line) => relevance(line) > 0)
        .toSorted((a, b) => relevance(b) - relevance(a) || a.at - b.at)
        .slice(0, SELECTED_MAX)
        .toSorted((a, b) => a.at - b.at);
};
const CRASH_LINES_MAX = 10;
/** Log timestamps and the time of an exit come from different clocks, which may differ by this much. */
const CLOCK_SLACK_NS = 1e9;
/**
 * For an anomaly of one node that involves no operation, such as a crash, returns the lines around the error that the
 * summary quotes. If it quotes none, returns the node's last lines before the anomaly.
 */
export const selectCrashLines = ({ node, time, summary }, logs) => {
    const lines = (logs.find((log) => log.node === node)?.lines ?? []).filter(({ text }) => text.trim() !== '');
    const until = (slackNs) => lines.filter(({ at = 0 }) => at <= (time ?? Infinity) + slackNs);
    const quoted = until(CLOCK_SLACK_NS).findLastIndex(({ text }) => text.length > 10 && summary.includes(text.trim().slice(0, 80)));
    if (quoted < 0)
        return until(0).slice(-CRASH_LINES_MAX);
    return until(CLOCK_SLACK_NS)
        .slice(Math.max(0, quoted - CRASH_LINES_MAX / 2))
        .slice(0, CRASH_LINES_MAX);
};
