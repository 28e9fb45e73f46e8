/**
 * Checks validity and agreement: the final reads of each node must contain every acknowledged message, and every message in
 * a final read of another node.
 */
import { NONE } from '../../core/history/history.ts';
import { show } from '../../core/model.ts';
import { explainMissingFinalReads } from '../../shared/define-checker.ts';
import { abbreviateList } from '../../shared/format.ts';
import { findFinalReads, listNodes } from '../../shared/quiescence.ts';
export const checkAgreement = (channel, quiescence, meter) => {
    const { history, reads, messages } = channel;
    const isFinal = (start) => start > quiescence.rest;
    const replicas = [
        ...findFinalReads(history, reads, ({ start }) => isFinal(start)).values(),
    ].flat();
    const finalReads = new FinalReadIndex(channel, replicas, isFinal, meter);
    const lost = [];
    const differing = [];
    const unresolved = [];
    for (let message = 0; message < messages.length; message++) {
        meter.step();
        const holding = finalReads.findReadWith(message);
        const isDue = holding !== undefined || channel.acks[message] !== NONE;
        if (!isDue || channel.starts[message] === NONE)
            continue;
        const lacking = finalReads.findReadWithout(message);
        if (lacking === undefined)
            continue;
        if (isOverdue(channel, message, holding, lacking, quiescence))
            (holding === undefined ? lost : differing).push({ message, lacking, holding });
        else
            unresolved.push(message);
    }
    const names = unresolved.map((message) => show(messages[message]));
    const unread = listUnreadNodes(channel, replicas);
    return {
        lost,
        differing,
        reasons: [
            explainMissingFinalReads(unread),
            ...(names.length === 0 ? [] : [`shown too late to be judged: ${abbreviateList(names)}`]),
        ],
    };
};
/** Whether the read `lacking` began at least `graceMs` after the message was acknowledged or was read on another node. */
const isOverdue = ({ acks, history }, message, holding, lacking, { graceMs }) => {
    const { time } = history.columns;
    const isDueAt = (position) => position < lacking.start && time[lacking.start] >= time[position] + graceMs * 1e6;
    const ack = acks[message];
    return (ack !== NONE && isDueAt(ack)) || (holding !== undefined && isDueAt(holding.end));
};
/** Indexes which nodes have which messages in their final reads. */
class FinalReadIndex {
    /** Indexed by message: how many nodes have delivered it (`count`), and the first final read that returned it (`earliest`). */
    count;
    earliest;
    last;
    constructor(channel, replicas, isFinal, meter) {
        const { reads, messages } = channel;
        this.count = new Int32Array(messages.length);
        this.earliest = new Array(messages.length).fill(undefined);
        this.last = replicas.map(({ last }) => {
            const has = new Set(last.flatMap((at) => [...reads[at].messages]));
            meter.hold(has.size * 40);
            for (const message of has)
                this.count[message]++;
            return { has, read: reads[last.at(-1)] };
        });
        const byReplica = new Map(replicas.map(({ name }, nth) => [name, this.last[nth].has]));
        for (const read of reads) {
            if (!isFinal(read.start))
                continue;
            for (const message of read.messages) {
                meter.step();
                if (this.earliest[message] === undefined && byReplica.get(read.site).has(message))
                    this.earliest[message] = read;
            }
        }
    }
    findReadWith(message) {
        return this.earliest[message];
    }
    findReadWithout(message) {
        if (this.count[message] === this.last.length)
            return undefined;
        return this.last
            .filter(({ has }) => !has.has(message))
            .map(({ read }) => read)
            .reduce((a, b) => (b.start > a.start ? b : a));
    }
}
const listUnreadNodes = ({ history, sent }, replicas) => {
    if (sent === 0)
        return [];
    const nodes = listNodes(history);
    if (nodes.length === 0)
        return replicas.length === 0 ? ['any process'] : [];
    return nodes.filter((node) => !replicas.some(({ name }) => name === node));
};
