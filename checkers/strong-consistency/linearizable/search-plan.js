import { NEVER } from '../../shared/part.ts';
/** Builds the lookup tables for searching the operations on one object. O(operations × concurrency). */
export const planSearch = (part, classes, effects) => {
    const required = part.returns.length;
    const wanted = findUsefulOptional(part, classes, effects);
    const op = new Int32Array(required + wanted.length);
    op.set(part.returns);
    op.set(wanted, required);
    const cls = op.map((number) => classes.of[number]);
    const { slot, slots, offset, open, since } = assignSlots(part);
    const available = new Int32Array(required);
    for (let k = 0, seen = 0; k < required; k++) {
        const end = part.end[op[k]];
        while (seen < wanted.length && part.start[wanted[seen]] < end)
            seen++;
        available[k] = seen;
    }
    const twin = findTwins(offset, open, cls, classes.ops.length);
    const last = new Int32Array(classes.ops.length).fill(-1);
    const optionalTwin = Int32Array.from(wanted, (number, i) => {
        const before = last[classes.of[number]];
        last[classes.of[number]] = i;
        return before;
    });
    const bytes = (op.length * 3 + required * 4 + open.length * 2) * 4;
    const { pure } = classes;
    const optional = wanted.length;
    return {
        required,
        optional,
        op,
        cls,
        pure,
        slot,
        slots,
        offset,
        open,
        since,
        twin,
        available,
        optionalTwin,
        bytes,
        ahead: planLookAhead(part, classes),
    };
};
/**
 * Returns the indeterminate operations that a completed operation may depend on, directly or transitively, in invocation
 * order.
 */
const findUsefulOptional = (part, classes, effects) => {
    if (part.returns.length === part.end.length)
        return [];
    const indeterminate = [];
    part.end.forEach((end, number) => {
        if (end === NEVER)
            indeterminate.push(number);
    });
    const completed = new Set();
    for (const number of part.returns)
        completed.add(classes.of[number]);
    const causes = new Set(indeterminate.map((number) => classes.of[number]));
    const kept = new Set();
    const causesOf = new Map();
    for (const cause of causes)
        for (const effect of effects.of(cause)) {
            if (completed.has(effect))
                kept.add(cause);
            else if (causes.has(effect))
                causesOf.set(effect, [...(causesOf.get(effect) ?? []), cause]);
        }
    // Iterating over a Set also visits the items added during the loop.
    for (const effect of kept)
        for (const cause of causesOf.get(effect) ?? [])
            kept.add(cause);
    return indeterminate.filter((number) => kept.has(classes.of[number]));
};
/** Returns the length that `SearchPlan.open` will have: the number of running operations, summed over all completions. */
export const countOpenEntries = (part) => {
    const { start, end, returns } = part;
    let entries = 0;
    for (let k = 0, next = 0, invoked = 0; k < returns.length; k++) {
        const at = end[returns[k]];
        for (; next < start.length && start[next] < at; next++)
            if (end[next] !== NEVER)
                invoked++;
        entries += invoked - k;
    }
    return entries;
};
const assignSlots = (part) => {
    const required = part.returns.length;
    const rank = new Int32Array(part.ops.length).fill(-1);
    part.returns.forEach((number, k) => {
        rank[number] = k;
    });
    const slot = new Int32Array(required);
    const since = new Int32Array(required);
    const offset = new Int32Array(required + 1);
    const free = [];
    const now = [];
    const open = new Int32Array(countOpenEntries(part));
    let slots = 0;
    let invoked = 0;
    for (let k = 0; k < required; k++) {
        const end = part.end[part.returns[k]];
        for (; invoked < part.ops.length && part.start[invoked] < end; invoked++) {
            const opened = rank[invoked];
            if (opened < 0)
                continue;
            slot[opened] = free.pop() ?? slots++;
            since[opened] = k;
            let at = now.length;
            for (now.push(opened); at > 0 && now[at - 1] > opened; at--)
                now[at] = now[at - 1];
            now[at] = opened;
        }
        const from = offset[k];
        for (let i = 0; i < now.length; i++)
            open[from + i] = now[i];
        offset[k + 1] = from + now.length;
        free.push(slot[k]);
        now.shift();
    }
    return { slot, slots, offset, open, since };
};
const findTwins = (offset, open, cls, classCount) => {
    const twin = new Int32Array(open.length);
    const last = new Int32Array(classCount).fill(-1);
    for (let k = 0; k + 1 < offset.length; k++)
        for (let i = offset[k]; i < offset[k + 1]; i++) {
            const c = cls[open[i]];
            twin[i] = last[c] >= offset[k] ? last[c] : -1;
            last[c] = i;
        }
    return twin;
};
export const planLookAhead = (part, classes) => {
    const { overwriting } = classes;
    if (overwriting === undefined)
        return undefined;
    const required = part.returns.length;
    const read = new Int32Array(required + 1).fill(required);
    const overwritesCompleted = new Int32Array(required + 1);
    const overwritesInvoked = new Int32Array(required + 1);
    const isOverwrite = (op) => overwriting[classes.of[op]] === 1;
    for (let rank = 0, begun = 0, invoked = 0; rank < required; rank++) {
        const op = part.returns[rank];
        for (; invoked < part.ops.length && part.start[invoked] < part.end[op]; invoked++)
            if (isOverwrite(invoked))
                begun++;
        overwritesInvoked[rank] = begun;
        overwritesCompleted[rank + 1] = overwritesCompleted[rank] + (isOverwrite(op) ? 1 : 0);
    }
    for (let rank = required - 1; rank >= 0; rank--)
        read[rank] = classes.pure[classes.of[part.returns[rank]]] === 1 ? rank : read[rank + 1];
    return { read, overwritesInvoked, overwritesCompleted, overwriting };
};
