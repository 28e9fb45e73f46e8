/**
 * Splits a part into independent objects, each of which is checked on its own (Herlihy and Wing's locality).
 * The elements of a set are independent unless a read returns the whole set; registers are independent unless a
 * transaction accesses both.
 */
import { findRoot, internKey } from '../../../core/maps.ts';
import { splitByGroup } from '../../../shared/part.ts';
/** Splits the operations into groups that access disjoint objects, ordered by their first operation. O(n α(n)). */
export const splitByObject = (part, model) => {
    if (model.touches === undefined)
        return [part];
    const objects = new ObjectUnionFind();
    const object = new Int32Array(part.ops.length);
    for (let number = 0; number < object.length; number++) {
        const touched = model.touches(part.ops[number]);
        if (touched === undefined)
            return [part];
        object[number] = objects.union(touched);
    }
    return splitByGroup(part, object.map((one) => objects.root(one)));
};
/** Union-find over objects: two objects are merged when one operation accesses both. */
class ObjectUnionFind {
    numbers = new Map();
    parent = [];
    /** Merges the objects and returns one of them. An operation that accesses no object gets a new object of its own. */
    union(names) {
        let first;
        for (const name of names) {
            const object = this.number(name);
            if (first === undefined)
                first = object;
            else
                this.parent[this.root(object)] = this.root(first);
        }
        return first ?? this.number(Symbol('object'));
    }
    root(object) {
        return findRoot(this.parent, object);
    }
    number(name) {
        const number = internKey(this.numbers, name);
        if (number === this.parent.length)
            this.parent.push(number);
        return number;
    }
}
