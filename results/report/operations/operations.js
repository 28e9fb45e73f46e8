/**
 * The page's columnar store of client operations: one typed array per field, and all strings concatenated into one. A
 * million operations take tens of megabytes and leave the garbage collector no objects to trace. An operation's row number
 * in the columns is called its `place`.
 */
import { lowerBound } from '../numbers.ts';
/** Values of the `outcome` column. */
export const OK = 0;
export const FAIL = 1;
export const INFO = 2;
/** The operation never completed, so its outcome is `info`. */
export const OPEN = 3;
export const outcomeNames = ['ok', 'fail', 'info', 'info'];
/** Stands for an absent node, error or completion. */
export const NONE = -1;
export const NOTHING = -1;
export const NULL = -3;
export const isCellNumber = (value) => typeof value === 'number' && Number.isInteger(value) && Math.abs(value) <= 2 ** 50;
export const numberCell = (n) => 2 * n;
export const textCell = (id) => 2 * id + 1;
/** Returns the cell's string ID, or NONE if the cell is not a string. */
export const textIdOf = (cell) => cell > 0 && cell % 2 === 1 ? (cell - 1) / 2 : NONE;
/** Allocates one array per field, with one row per operation in invocation order. Times are in ns since the run began. */
export const newColumns = (length) => ({
    /** The `index` of the invocation's event in the history. */
    index: new Float64Array(length),
    /** The `index` of the completion's event, or NONE. */
    completion: new Float64Array(length),
    from: new Float64Array(length),
    /** Infinity for an operation that never completed. */
    to: new Float64Array(length),
    outcome: new Uint8Array(length),
    process: new Int32Array(length),
    /** Index into `fs`. */
    f: new Uint16Array(length),
    /** Index into `nodes`, or NONE. */
    node: new Int32Array(length),
    key: new Float64Array(length),
    /** The values of the invocation and of the completion. */
    input: new Float64Array(length),
    output: new Float64Array(length),
    /** A string ID, or NONE. */
    error: new Int32Array(length),
});
export class Operations {
    data;
    length;
    columns;
    fs;
    nodes;
    constructor(data) {
        this.data = data;
        ;
        ({ length: this.length, columns: this.columns, fs: this.fs, nodes: this.nodes } = data);
    }
    /** Decodes a value or key to JSON-like text. Returns '' for NOTHING. Keys have no quotation marks. */
    text(cell) {
        if (cell === NOTHING)
            return '';
        if (cell === NULL)
            return 'null';
        return cell % 2 === 0 ? String(cell / 2) : this.textOf(textIdOf(cell));
    }
    /** Returns the string with this ID; empty for NONE. */
    textOf(id) {
        const { all, starts } = this.data.text;
        return id < 0 ? '' : all.slice(starts[id], starts[id + 1]);
    }
    /** Decodes one operation; absent strings are empty. The strings come from the tested system and are not yet escaped. */
    facts(place) {
        const { columns, fs, nodes } = this;
        const to = columns.to[place];
        const completion = columns.completion[place];
        return {
            index: columns.index[place],
            completion: completion === NONE ? undefined : completion,
            from: columns.from[place],
            to: to === Number.POSITIVE_INFINITY ? undefined : to,
            outcome: outcomeNames[columns.outcome[place]],
            process: columns.process[place],
            f: fs[columns.f[place]],
            node: nodes[columns.node[place]] ?? '',
            key: this.text(columns.key[place]),
            input: this.text(columns.input[place]),
            output: this.text(columns.output[place]),
            error: this.textOf(columns.error[place]),
        };
    }
    /** Returns the row of the operation whose invocation or completion has this `index`, or NONE. */
    findRow(index) {
        const place = lowerBound(this.columns.index, index);
        if (this.columns.index[place] === index)
            return place;
        return index < 0 ? NONE : this.columns.completion.indexOf(index);
    }
}
/** Returns a mask of the strings that contain the query, ignoring case. O(characters). */
export const findTexts = ({ all, starts }, query) => {
    const found = new Uint8Array(starts.length - 1);
    const wanted = query.toLowerCase();
    if (wanted === '')
        return found;
    for (let id = 0; id < found.length; id++)
        if (all
            .slice(starts[id], starts[id + 1])
            .toLowerCase()
            .includes(wanted))
            found[id] = 1;
    return found;
};
