/** Helpers for maps, and union-find. */
/** Returns `table[name]`, ignoring inherited properties such as `constructor`. Use it for names that come from user input. */
export const getOwnValue = (table, name) => Object.hasOwn(table, name) ? table[name] : undefined;
/** Appends a value to the list of a key. */
export const appendTo = (lists, key, value) => {
    const list = lists.get(key);
    if (list === undefined)
        lists.set(key, [value]);
    else
        list.push(value);
};
/** Interns a key: returns its number, and numbers new keys consecutively from 0. */
export const internKey = (numbers, key) => {
    const known = numbers.get(key);
    if (known !== undefined)
        return known;
    numbers.set(key, numbers.size);
    return numbers.size - 1;
};
/**
 * The `find` of union-find, with path halving: returns the representative of a number's set.
 * @param parent the parent of each number; a root is its own parent
 */
export const findRoot = (parent, number) => {
    let at = number;
    while (parent[at] !== at) {
        parent[at] = parent[parent[at]];
        at = parent[at];
    }
    return at;
};
