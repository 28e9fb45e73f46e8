import { NONE } from '../core/history/history.ts';
import { show } from '../core/model.ts';
import { definePerKeyChecker, makeVerdict } from '../shared/define-checker.ts';
import { makeAnomaly } from '../shared/format.ts';
import { toRegisterColumns } from '../shared/registers/registers.ts';
const check = definePerKeyChecker('read-after-write', (history, meter) => {
    const registers = toRegisterColumns(history, { initial: null, failedCas: 'observe', cas: true });
    const { reads, readsAfterWrite, wrong } = findWrongReads(registers, meter);
    return makeVerdict([wrong[0] && describeRead(registers, wrong[0])], [], { reads, wrongReads: wrong.length }, readsAfterWrite === 0 ? 'no read began after an acknowledged write' : undefined);
});
const findWrongReads = (registers, meter) => {
    const { history, size, start, end, observed, installed, versions } = registers;
    const operationAt = new Int32Array(history.length).fill(NONE);
    for (let op = 0; op < size; op++) {
        operationAt[start[op]] = op;
        if (end[op] < history.length)
            operationAt[end[op]] = op;
    }
    const sourceByVersion = new Map();
    const newestAtStart = new Int32Array(size);
    const wrong = [];
    // Operations are numbered by their start, and NONE is below all of them.
    let newest = NONE;
    let reads = 0;
    let readsAfterWrite = 0;
    for (const [position, op] of operationAt.entries()) {
        meter.step();
        if (op === NONE)
            continue;
        const isStart = position === start[op];
        if (installed[op] !== NONE) {
            const source = sourceByVersion.get(installed[op]);
            if (!isStart)
                newest = Math.max(newest, op);
            else if (source === undefined || end[source] < end[op])
                sourceByVersion.set(installed[op], op);
        }
        else if (isStart)
            newestAtStart[op] = newest;
        else if (observed[op] !== NONE) {
            reads++;
            const source = sourceByVersion.get(observed[op]) ?? NONE;
            const last = newestAtStart[op];
            if (last !== NONE)
                readsAfterWrite++;
            const isExplained = source === NONE
                ? last === NONE && versions.value(observed[op]) === null
                : last === NONE || end[source] > start[last];
            if (!isExplained)
                wrong.push({ read: op, source, newest: last });
        }
    }
    return { reads, readsAfterWrite, wrong };
};
const describeRead = (registers, { read, source, newest }) => {
    const { history, start, end, observed, installed, versions, process } = registers;
    const value = versions.value(observed[read]);
    const reading = `process ${process[read]} read ${show(value)} in a read that began at ${history.moment(start[read])}`;
    if (source === NONE && value !== null)
        return makeAnomaly(history, 'phantom', `${reading}, but no client had written it`, [
            start[read],
        ]);
    const replacement = versions.value(installed[newest]);
    const overwriting = replacement === null ? 'deleted it' : `overwritten it with ${show(replacement)}`;
    const summary = `${reading}, although process ${process[newest]} had ${overwriting} by ${history.moment(end[newest])}`;
    const proof = [source, newest, read].filter((op) => op !== NONE).map((op) => start[op]);
    return makeAnomaly(history, 'stale-read', summary, proof);
};
export default {
    summary: 'no read of a register returns a value that was overwritten or deleted before it began',
    check,
};
