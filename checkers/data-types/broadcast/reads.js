/** Checks individual reads for duplicates, phantoms and staleness. */
import { NONE } from '../../core/history/history.ts';
/** Finds messages that occur more than once in a read. Returns each message with the first read that repeats it. */
export const findDuplicates = (channel, meter) => findMessages(channel, meter, (message, { end }, isRepeated) => isRepeated && channel.isSentBy(message, end));
/** Finds messages that were read before they were broadcast. Returns each message with the first read that contains it. */
export const findPhantoms = (channel, meter) => findMessages(channel, meter, (message, { end }) => !channel.isSentBy(message, end));
const findMessages = (channel, meter, isWanted) => {
    const found = new Map();
    const seenIn = new Int32Array(channel.messages.length).fill(NONE);
    channel.reads.forEach((read, nth) => {
        for (const message of read.messages) {
            meter.step();
            if (isWanted(message, read, seenIn[message] === nth) && !found.has(message))
                found.set(message, read);
            seenIn[message] = nth;
        }
    });
    return [...found].map(([message, read]) => ({ message, read }));
};
/**
 * Selects the reads whose order must be checked, with phantoms and duplicates removed. A read is skipped if it is a prefix
 * of a longer read of the same node.
 */
export const findLongestLogs = (channel, meter) => {
    const current = new Map();
    const all = [];
    const seenIn = new Int32Array(channel.messages.length).fill(NONE);
    channel.reads.forEach((read, nth) => {
        const log = { ...read, messages: removeDuplicatesAndPhantoms(channel, read, seenIn, nth) };
        const before = current.get(read.site);
        if (before === undefined || isPrefix(before.messages, log.messages))
            current.set(read.site, log);
        else if (!isPrefix(log.messages, before.messages)) {
            all.push(before);
            current.set(read.site, log);
            meter.hold(log.messages.byteLength);
        }
        meter.poll();
    });
    return [...all, ...current.values()];
};
const removeDuplicatesAndPhantoms = (channel, { messages, end }, seenIn, nth) => {
    const kept = new Int32Array(messages.length);
    let length = 0;
    for (const message of messages) {
        if (seenIn[message] === nth || !channel.isSentBy(message, end))
            continue;
        seenIn[message] = nth;
        kept[length++] = message;
    }
    return kept.subarray(0, length);
};
const isPrefix = (short, long) => {
    if (short.length > long.length)
        return false;
    for (let nth = 0; nth < short.length; nth++)
        if (short[nth] !== long[nth])
            return false;
    return true;
};
/** Counts stale reads, and measures stable latencies as Jepsen's set-full does. */
export const measureStaleness = (channel, meter) => {
    const { acks, reads, history } = channel;
    const { time } = history.columns;
    const acked = [...acks.keys()].filter((one) => acks[one] !== NONE);
    acked.sort((a, b) => acks[a] - acks[b]);
    const seenIn = new Int32Array(acks.length).fill(NONE);
    const lacking = new Float64Array(acks.length);
    let staleReads = 0;
    let stale = 0;
    reads.forEach(({ messages, start }, nth) => {
        for (const message of messages)
            seenIn[message] = nth;
        const before = stale;
        for (const message of acked) {
            meter.step();
            if (acks[message] > start)
                break;
            if (seenIn[message] === nth)
                continue;
            stale++;
            const ms = (time[start] - time[acks[message]]) / 1e6;
            if (ms > lacking[message])
                lacking[message] = ms;
        }
        if (stale > before)
            staleReads++;
    });
    return { reads: staleReads, messages: stale, stableMs: acked.map((one) => lacking[one]) };
};
