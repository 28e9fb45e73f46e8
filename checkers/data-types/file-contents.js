import { appendTo } from '../core/maps.ts';
import { defineOptions } from '../shared/checker-options.ts';
import { defineRuleChecker } from '../shared/rules.ts';
const isMutation = ({ record, size, offset = 0 }) => [record, size, offset].every(Number.isSafeInteger);
export const createFileContentsChecker = (options) => defineRuleChecker('file-contents', {
    append: ['{record, size}', isMutation],
    write: ['{record, size, offset}', (one) => isMutation(one) && 'offset' in one],
    read: ['a list of cells', Array.isArray],
}, (file) => {
    const byRecord = new Map(file.updates.map((one) => [one.value.record, one]));
    if (byRecord.size < file.updates.length)
        return 'two mutations have the same record';
    for (const read of file.reads)
        checkOrigins(file, read, byRecord, options);
    for (const [cell, mutations] of listMutationsByCell(file))
        checkCell(file, cell, mutations, options);
    const lacksOffset = file.updates.some(({ outcome, value }) => outcome === 'ok' && value.offset === undefined);
    if (lacksOffset)
        return 'an append completed without its offset';
    const last = file.reads.at(-1);
    const unread = file.updates.find((one) => one.outcome === 'ok' && !(last && file.precedes(one, last, options.staleMs)));
    return unread && `no read is late enough to show whether ${file.name(unread)} is in the file`;
});
const checkOrigins = ({ report, name, meter }, read, byRecord, { appends }) => {
    const first = new Map();
    for (const [cell, record] of read.value.entries()) {
        meter.step();
        if (record === null)
            continue;
        if (!first.has(record))
            first.set(record, cell);
        const source = byRecord.get(record);
        const { offset = first.get(record), size = 0 } = source?.value ?? {};
        const isInPlace = offset <= cell && cell < offset + size;
        const holds = () => `${name(read)} has record ${record} in cell ${cell}`;
        if (!source ||
            source.outcome === 'fail' ||
            source.start > read.end ||
            (source.f === 'write' && !isInPlace))
            report('phantom', `${holds()}, where no mutation can have put it`, read, source);
        else if (!isInPlace && appends === 'exactly-once')
            report('duplicated', `${holds()}, although ${name(source)} put it at ${offset}`, read, source);
    }
};
const listMutationsByCell = ({ reads, updates, meter }) => {
    const length = reads.reduce((max, { value }) => Math.max(max, value.length), 0);
    const byCell = new Map();
    for (const one of updates) {
        const { offset, size } = one.value;
        if (offset === undefined || one.outcome === 'fail')
            continue;
        // Cells outside the range of all reads are empty in every read, so checking one on each side is enough.
        const end = Math.min(offset + size, Math.max(offset, length) + 1);
        for (let cell = offset; cell < end; cell = Math.max(0, cell + 1)) {
            meter.step();
            meter.bytes += 50;
            appendTo(byCell, cell, one);
        }
    }
    return byCell;
};
const checkCell = ({ reads, precedes, report, name, meter }, cell, mutations, { staleMs }) => {
    /**
     * Reads that follow the same mutations, with none in progress, must agree on the cell. This map holds the first such read
     * for each number of completed mutations.
     */
    const settled = new Map();
    const show = (read) => `${name(read)} has ${read.value[cell] ?? 'nothing'}`;
    for (const read of reads) {
        meter.step();
        const source = mutations.find(({ value }) => value.record === read.value[cell]);
        const due = mutations.filter((one) => precedes(one, read, staleMs));
        const missing = due.findLast((one) => one !== source && (source?.f !== 'write' || precedes(source, one)));
        if (missing !== undefined) {
            const summary = `${show(read)} in cell ${cell}, although ${name(missing)} had put record ${missing.value.record} there`;
            report('lost', summary, read, missing, source);
        }
        else if (due.length > 0 &&
            mutations.every((one) => due.includes(one) || precedes(read, one))) {
            const other = settled.get(due.length) ?? read;
            settled.set(due.length, other);
            if (other.value[cell] !== read.value[cell])
                report('inconsistent', `after all writes to cell ${cell} had succeeded, ${show(other)} there, and ${show(read)}`, other, read, ...due);
        }
    }
};
export default {
    summary: 'files hold every acknowledged record, and all clients see the same after successful writes',
    check: createFileContentsChecker({ appends: 'at-least-once', staleMs: 0 }),
    configurable: defineOptions({
        appends: {
            type: 'choice',
            summary: 'whether a record may be in a file twice',
            choices: ['at-least-once', 'exactly-once'],
            default: 'at-least-once',
        },
        'stale-ms': {
            type: 'integer',
            summary: 'how long reads may miss an acknowledged mutation',
            unit: 'ms',
            min: 0,
            max: 86400000,
            default: 0,
        },
    }, (given) => createFileContentsChecker({
        appends: given.appends,
        staleMs: given['stale-ms'],
    })),
};
