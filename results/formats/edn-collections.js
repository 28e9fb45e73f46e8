/** The keys of maps and the elements of sets in Clojure's notation. */
import { canonical } from '../../checkers/core/model.ts';
/** Qualifies a key of a namespaced map. A key with its own namespace keeps it, and `:_/a` gets none. */
export const qualifyKey = (space, name) => name.startsWith('_/') ? name.slice(2) : name.includes('/') ? name : space + name;
/** Sorts the elements of a set into a canonical order, so that equal sets become equal arrays. */
export const sortElements = (elements) => {
    if (elements.every((element) => typeof element === 'number'))
        return elements.every((element, place) => place === 0 || elements[place - 1] < element)
            ? elements
            : Array.from(Float64Array.from(elements).sort());
    return elements
        .map((element) => ({ element, text: canonical(element) }))
        .sort((a, b) => (a.text < b.text ? -1 : 1))
        .map(({ element }) => element);
};
