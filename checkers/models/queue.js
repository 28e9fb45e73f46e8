/** A FIFO queue with `enqueue`, `dequeue` and `peek`. A dequeue returns null if the queue is empty. */
import { primitive } from '../core/model.ts';
import { CanonicalMaps, EMPTY_MAP } from './shared/canonical-maps.ts';
import { createCollectionModel } from './shared/collection-model.ts';
const step = (state, op) => {
    const { maps, items, head, length } = state;
    if (op.f === 'empty')
        return length === 0 ? state : undefined;
    if (op.f === 'insert') {
        const longer = maps.set(items, head + length, maps.number(op.value));
        return { maps, items: longer, head, length: length + 1 };
    }
    if (length === 0)
        return undefined;
    if (op.f !== 'take' && maps.get(items, head) !== maps.number(op.value))
        return undefined;
    if (op.f === 'peek')
        return state;
    const next = length === 1 ? 0 : head + 1;
    return { maps, items: maps.delete(items, head), head: next, length: length - 1 };
};
export const configure = createCollectionModel({
    name: 'queue',
    summary: 'a first-in-first-out queue with enqueue, dequeue and peek; each key is checked separately',
    empty: () => ({ maps: new CanonicalMaps(), items: EMPTY_MAP, head: 0, length: 0 }),
    step,
    stateKey: ({ items, head }) => head * 2 ** 26 + items.id,
    insert: ['enqueue', 'enq'],
    remove: ['dequeue', 'deq'],
    inserted: 'enqueued',
    removed: 'dequeued',
    element: primitive,
});
export default configure();
