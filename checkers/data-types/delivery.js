import { defineOptions } from '../shared/checker-options.ts';
import { graceOption } from '../shared/lifetime.ts';
import { defineRuleChecker, GRACE_MS, } from '../shared/rules.ts';
export const createDeliveryChecker = (options) => defineRuleChecker('delivery', {
    commit: ['{id}', ({ id }) => id !== undefined],
    read: [
        '{delivered: […], committed: […]}',
        ({ delivered, committed }) => [delivered, committed].every(Array.isArray),
    ],
}, (aggregate) => {
    const { reads, updates, report, name, precedes, isOverdue } = aggregate;
    const commits = new Map(updates.map((one) => [one.value.id, one]));
    if (commits.size < updates.length)
        return 'two commits have the same id';
    const known = findCommitEvidence(aggregate);
    for (const read of reads) {
        checkRead(aggregate, read, commits, options);
        const committed = new Set(read.value.committed);
        const [id, since] = known.find(([id, since]) => !committed.has(id) && precedes(since, read)) ?? [];
        if (since)
            report('lost', `change ${id} was committed after ${name(since)}, and is missing from ${name(read)}`, commits.get(id), since, read);
    }
    const last = reads.at(-1);
    const delivered = new Set(reads.flatMap((read) => (precedes(read, last) ? [] : read.value.delivered)));
    const waiting = known.filter(([id]) => !delivered.has(id));
    const [id, since] = waiting.find(([, since]) => last && isOverdue(since, last, options.graceMs)) ?? [];
    if (since) {
        const late = `more than ${options.graceMs / 1000} s after its commit and the last fault`;
        report('undelivered', `${name(last)} found change ${id} still not delivered, ${late}`, commits.get(id), since, last);
    }
    return waiting.length === 0
        ? undefined
        : `no read shows whether change ${waiting[0][0]} was delivered`;
});
/** Pairs the ID of each committed change with its earliest evidence: the acknowledged commit, or a read that returned it. */
const findCommitEvidence = ({ reads, updates, }) => {
    const first = new Map(updates.flatMap((one) => (one.outcome === 'ok' ? [[one.value.id, one]] : [])));
    for (const read of reads)
        for (const id of read.value.committed)
            if (read.end < (first.get(id)?.end ?? Infinity))
                first.set(id, read);
    return [...first];
};
const checkRead = ({ report, name, meter, precedes }, read, commits, { delivery }) => {
    const { committed } = read.value;
    const reportChange = (type, text, ...ids) => report(type, `${name(read)} found change ${ids[0]} ${text}`, read, ...ids.map((id) => commits.get(id)));
    const commitOrder = new Map();
    let latestCommit;
    for (const [index, id] of committed.entries()) {
        meter.step();
        const commit = commits.get(id);
        if (!commit || commit.outcome === 'fail' || commit.value.rollsBack || commit.start > read.end)
            reportChange('phantom', 'committed, although its transaction had failed or not begun', id);
        else if (commitOrder.has(id))
            reportChange('duplicated', 'committed twice', id);
        else if (latestCommit && precedes(commit, latestCommit))
            reportChange('reordered', `committed after ${latestCommit.value.id}, which began later`, id, latestCommit.value.id);
        else if (commit.start > (latestCommit?.start ?? -1))
            latestCommit = commit;
        commitOrder.set(id, index);
    }
    checkDelivered(read.value, commitOrder, delivery, reportChange);
};
const checkDelivered = ({ committed, delivered }, commitOrder, delivery, reportChange) => {
    const seen = new Set();
    let latest = -1;
    for (const id of delivered) {
        const index = commitOrder.get(id);
        if (index === undefined)
            reportChange('phantom', 'delivered, but not committed', id);
        else if (!seen.has(id) && index < latest)
            reportChange('reordered', `delivered after ${committed[latest]}, which was committed later`, id, committed[latest]);
        if (seen.has(id) && delivery === 'exactly-once')
            reportChange('duplicated', 'processed twice', id);
        seen.add(id);
        latest = Math.max(latest, index ?? -1);
    }
};
export default {
    summary: 'every committed change is announced, in order, and nothing else is',
    check: createDeliveryChecker({ delivery: 'exactly-once', graceMs: GRACE_MS }),
    configurable: defineOptions({
        delivery: {
            type: 'choice',
            summary: 'whether a consumer may process a change twice',
            choices: ['exactly-once', 'at-least-once'],
            default: 'exactly-once',
        },
        ...graceOption,
    }, (given) => createDeliveryChecker({
        delivery: given.delivery,
        graceMs: given['grace-ms'],
    })),
};
