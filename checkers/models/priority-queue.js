/** A priority queue of numbers with `insert`, `extract-min` and `peek`. An extraction returns null if the queue is empty. */
import { NotInModel } from '../core/model.ts';
import { CanonicalMaps, EMPTY_MAP } from './shared/canonical-maps.ts';
import { createCollectionModel } from './shared/collection-model.ts';
const step = (state, op) => {
    const { maps, counts } = state;
    if (op.f === 'empty')
        return counts === EMPTY_MAP ? state : undefined;
    if (op.f === 'insert') {
        const key = maps.number(op.value);
        return { maps, counts: maps.set(counts, key, (maps.get(counts, key) ?? 0) + 1) };
    }
    const { least } = counts;
    if (counts === EMPTY_MAP || (op.f !== 'take' && op.value !== least))
        return undefined;
    if (op.f === 'peek')
        return state;
    const key = maps.number(least);
    const left = maps.get(counts, key) - 1;
    return { maps, counts: left === 0 ? maps.delete(counts, key) : maps.set(counts, key, left) };
};
const readNumber = (value) => {
    if (typeof value === 'number')
        return value;
    throw new NotInModel(`element ${JSON.stringify(value)}: expected a number`);
};
export const configure = createCollectionModel({
    name: 'priority-queue',
    summary: 'a priority queue of numbers with insert, extract-min and peek; each key is checked separately',
    empty: () => {
        const maps = new CanonicalMaps((key) => maps.name(key));
        return { maps, counts: EMPTY_MAP };
    },
    step,
    stateKey: ({ counts }) => counts.id,
    insert: ['insert', 'add'],
    remove: ['extract-min', 'delete-min', 'remove-min'],
    inserted: 'inserted',
    removed: 'extracted',
    element: readNumber,
});
export default configure();
