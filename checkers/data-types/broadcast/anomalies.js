import { show } from '../../core/model.ts';
import { abbreviateList, makeAnomaly, pluralize } from '../../shared/format.ts';
export class AnomalyFormatter {
    channel;
    constructor(channel) {
        this.channel = channel;
    }
    formatDuplicated(found) {
        const [example] = found;
        if (example === undefined)
            return undefined;
        const { message, read } = example;
        const summary = `${pluralize(found.length, 'message')} delivered more than once: ${this.list(found)}; ` +
            `${this.describeRead(read)} found ${this.name(message)} more than once`;
        return this.anomaly('duplicated', summary, found, [this.findBroadcast(message), read.start]);
    }
    formatPhantom(found) {
        const [example] = found;
        if (example === undefined)
            return undefined;
        const { message, read } = example;
        const summary = `${pluralize(found.length, 'message')} delivered that could not be there: ${this.list(found)}; ` +
            `${this.describeRead(read)} found ${this.name(message)}, which had not been broadcast by then`;
        return this.anomaly('phantom', summary, found, [read.start]);
    }
    formatLost(found) {
        const [example] = found;
        if (example === undefined)
            return undefined;
        const { message, lacking } = example;
        const { history, acks, acknowledged } = this.channel;
        const summary = `${found.length} of ${pluralize(acknowledged, 'acknowledged message')} lost: ${this.list(found)}; ` +
            `the broadcast of ${this.name(message)} was acknowledged at ${history.moment(acks[message])}, and ` +
            `${this.describeRead(lacking)} did not find it, nor is it anywhere else in the end`;
        return this.anomaly('lost', summary, found, [this.findBroadcast(message), lacking.start]);
    }
    formatDisagreement(found) {
        const [example] = found;
        if (example === undefined)
            return undefined;
        const { message, lacking, holding } = example;
        const summary = `${pluralize(found.length, 'message')} delivered by some and not by others: ${this.list(found)}; ` +
            `${this.describeRead(holding)} found ${this.name(message)}, and ${this.describeRead(lacking)} did not`;
        const ops = [this.findBroadcast(message), holding.start, lacking.start];
        return this.anomaly('disagreement', summary, found, ops);
    }
    formatOutOfOrder(type, found) {
        const [example] = found;
        if (example === undefined)
            return undefined;
        const { earlier, later, read, other } = example;
        const at = read.messages.indexOf(earlier) < 0 ? 'without' : 'before';
        const what = `${this.describeRead(read)} found ${this.name(later)} ${at} ${this.name(earlier)}`;
        const summary = `${pluralize(found.length, 'delivery').replace('deliverys', 'deliveries')} out of order: ${what}, ` +
            `${this.explainOrder(example)}`;
        const reads = [read, ...(other === undefined ? [] : [other])].map(({ start }) => start);
        const ops = [this.findBroadcast(earlier), this.findBroadcast(later), ...reads];
        const elements = [{ message: earlier }, { message: later }];
        return this.anomaly(type, summary, elements, ops);
    }
    explainOrder({ earlier, later, other }) {
        const { after, senders, history, acks, starts } = this.channel;
        if (other !== undefined)
            return `and ${this.describeRead(other)} the other way round`;
        const sender = senders[later];
        if (after[later].includes(earlier))
            return `but ${sender} had delivered ${this.name(earlier)} when it broadcast ${this.name(later)}`;
        return (`but ${sender} had broadcast ${this.name(earlier)} by ${history.moment(acks[earlier])}, and ` +
            `${this.name(later)} only from ${history.moment(starts[later])} on`);
    }
    list(found) {
        return abbreviateList(found.map(({ message }) => this.name(message)));
    }
    name(message) {
        return show(this.channel.messages[message]);
    }
    findBroadcast(message) {
        return this.channel.starts[message];
    }
    describeRead({ start, end, site }) {
        const { process } = this.channel.history.columns;
        const who = `process ${process[start]}`;
        const where = site === who ? '' : ` at ${site}`;
        return `${who}${where}, reading at ${this.channel.history.moment(end)},`;
    }
    anomaly(type, summary, found, positions) {
        const { history, key, messages } = this.channel;
        const where = key === undefined ? '' : `channel ${key}: `;
        const elements = found.map(({ message }) => messages[message]);
        return makeAnomaly(history, type, where + summary, positions, elements);
    }
}
