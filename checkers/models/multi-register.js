/**
 * Several registers that a transaction reads and writes at once: Knossos' multi-register. The value of an
 * operation is a list of `["r", "x", null]` and `["w", "x", 2]` (or `read`, `write`); it completes with the
 * same list, in which the reads have their results. Null is a register that was never written;
 * `["delete", "x"]` writes null.
 */
import { getOwnValue } from '../core/maps.ts';
import { NotInModel, primitive, show, tag, } from '../core/model.ts';
import { describeDeleteArgument } from '../core/results.ts';
import { CanonicalMaps, EMPTY_MAP } from './shared/canonical-maps.ts';
/** `initial` is either one value for all registers, or an object that maps register names to values. */
export const configure = (settings = {}) => {
    const initial = readInitialValues(settings.initial);
    return {
        name: 'multi-register',
        summary: 'several registers that transactions read and write; each key is checked separately',
        get init() {
            return { maps: new CanonicalMaps(), values: EMPTY_MAP };
        },
        configure,
        operation: readOperation,
        step: (state, op) => step(state, op, initial),
        pure: (op) => op.writes.size === 0,
        stateKey: ({ values }) => values.id,
        opKey: ({ accesses }) => accesses.map(({ f, register, value }) => `${f}${tag(register)}=${tag(value)}`).join(),
        partition: (_op, key) => key,
        touches: ({ accesses }) => accesses.map(({ register }) => register),
        explains: (cause, effect) => effect.reads.some(({ register, value }) => cause.writes.has(register) && cause.writes.get(register) === value),
        describe: ({ accesses }) => {
            const texts = accesses.map(({ f, register, value }) => `${f === 'r' ? 'read' : 'wrote'} ${show(register)} = ${show(value)}`);
            return texts.length === 0 ? 'did nothing' : texts.join(', ');
        },
    };
};
const readInitialValues = (initial) => {
    if (typeof initial !== 'object' || initial === null || Array.isArray(initial))
        return () => primitive(initial);
    const byRegister = new Map(Object.entries(initial).map(([name, value]) => [name, primitive(value)]));
    return (register) => byRegister.get(String(register)) ?? null;
};
const readOperation = ({ f, outcome, value, result, }) => {
    if (f !== 'txn')
        throw new NotInModel(`f ${JSON.stringify(f)}: expected txn`);
    if (outcome === 'fail')
        return undefined;
    const invoked = readAccesses(value);
    if (outcome === 'info')
        return createOperation(invoked.filter((access) => access.f === 'w'));
    const completed = readAccesses(result);
    const same = completed.length === invoked.length &&
        completed.every(({ f: kind, register, value: now }, at) => kind === invoked[at].f &&
            register === invoked[at].register &&
            (kind === 'r' || now === invoked[at].value));
    if (same)
        return createOperation(completed);
    throw new NotInModel(`txn ${JSON.stringify(value)} completed with ${JSON.stringify(result)}: expected the same list`);
};
const kinds = {
    r: 'r',
    read: 'r',
    w: 'w',
    write: 'w',
    delete: 'w',
};
const readAccesses = (value) => {
    if (!Array.isArray(value))
        throw new NotInModel(`txn of ${JSON.stringify(value)}: expected a list of reads and writes`);
    return value.map((access) => {
        const kind = Array.isArray(access) ? getOwnValue(kinds, String(access[0])) : undefined;
        if (kind === undefined)
            throw new NotInModel(`${JSON.stringify(access)}: expected ["r", register, value] or ["w", …]`);
        const [name, register, written] = access;
        if (name === 'delete' && primitive(written) !== null)
            throw new NotInModel(describeDeleteArgument(written));
        return { f: kind, register: primitive(register), value: primitive(written) };
    });
};
const createOperation = (accesses) => {
    const writes = new Map();
    const reads = [];
    let contradictory = false;
    for (const access of accesses) {
        const { f, register, value } = access;
        if (f === 'w')
            writes.set(register, value);
        else if (!writes.has(register))
            reads.push(access);
        else if (writes.get(register) !== value)
            contradictory = true;
    }
    return { reads, writes, contradictory, accesses };
};
const step = ({ maps, values }, op, initial) => {
    if (op.contradictory)
        return undefined;
    for (const { register, value } of op.reads) {
        const held = maps.get(values, maps.number(register));
        if ((held === undefined ? initial(register) : maps.name(held)) !== value)
            return undefined;
    }
    let after = values;
    for (const [register, value] of op.writes) {
        const key = maps.number(register);
        // Equal states must be equal maps, so initial values are not stored.
        after =
            value === initial(register)
                ? maps.delete(after, key)
                : maps.set(after, key, maps.number(value));
    }
    return { maps, values: after };
};
export default configure();
