import { defineRuleChecker } from '../shared/rules.ts';
export const watchOrderChecker = defineRuleChecker('watch-order', {
    write: ['any value', () => true],
    read: [
        '{value, session, notifications}',
        ({ notifications }) => Number.isInteger(notifications),
    ],
}, ({ reads, report, name }) => {
    const last = new Map();
    for (const read of reads) {
        const before = last.get(read.process);
        last.set(read.process, read);
        if (before === undefined || before.value.session !== read.value.session)
            continue;
        const [old, fresh] = [before, read].map(({ value }) => JSON.stringify(value.value));
        if (old !== fresh && read.value.notifications <= before.value.notifications)
            report('late-notification', `${name(before)} returned ${old} and set a watch; ${name(read)} returned ${fresh} before the watch had fired`, before, read);
    }
    return undefined;
});
export default {
    summary: 'a watch fires before its client can read the new value',
    check: watchOrderChecker,
};
