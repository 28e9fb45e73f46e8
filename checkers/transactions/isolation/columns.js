/**
 * Stores the transactions of a history in typed arrays, for speed. Some arrays have one entry per transaction, in invocation
 * order; the others have one entry per micro-operation (a read, write or append).
 *
 * A committed transaction's micro-operations come from its completion event. For any other outcome they come from the
 * invocation, so the reads have no values.
 */
import { NULL_CODE } from '../../core/history/elements.ts';
import { INFO, INVOKE, NEMESIS, NONE, OK, } from '../../core/history/history.ts';
import { SCALAR } from '../../core/history/micro-operations.ts';
import { TRANSACTION } from '../../core/history/values.ts';
import { getOwnValue } from '../../core/maps.ts';
import { NotInModel } from '../../core/model.ts';
import { unexpectedOperationError } from '../../shared/define-checker.ts';
import { filterIndices } from '../../shared/sorting.ts';
import { encodeInitialValues, } from './initial.ts';
export { NULL_CODE, SCALAR };
/** Kinds of micro-operation. */
export const READ = 0;
export const APPEND = 1;
export const WRITE = 2;
const kinds = {
    r: READ,
    read: READ,
    append: APPEND,
    w: WRITE,
    write: WRITE,
};
const OTHER = 255;
/**
 * Converts a history to columns of transactions. O(micro-operations)
 * @param deletes whether a transaction may write null or the initial value to a register
 * @throws NotInModel if an operation is not a transaction of the data type
 */
export const buildTransactionColumns = (history, type, initials = {}, { deletes = false } = {}) => new TransactionParser(history, type, initials, deletes && type === 'rw-register').read();
/** The name of a key in the original history. */
export const getKeyName = ({ names }, key) => names.keys[key];
/** The value that a code stands for. */
export const valueFor = ({ names }, code) => names.elements.value(code);
/** The initial elements of a list. */
export const initialElements = ({ encodedInitials }, key) => (encodedInitials.elements.size === 0 ? undefined : encodedInitials.elements.get(key)) ??
    NO_ELEMENTS;
const NO_ELEMENTS = new Int32Array(0);
/** The element codes of a list read. A read of nil counts as the empty list. */
export const readCodes = ({ length, value, names }, read) => length[read] === SCALAR ? NO_ELEMENTS : names.lists.codes(value[read], length[read]);
/** The micro-operations of transaction `one` that have the wanted kind (READ, APPEND or WRITE). */
export const listMicroOperationsOfKind = ({ first, end, kind }, one, wanted) => filterIndices(end[one] - first[one], (at) => kind[first[one] + at] === wanted).map((at) => first[one] + at);
/** The `index` of the transaction's invocation, by which anomalies refer to it. */
export const getInvocationIndex = ({ history, invoked }, transaction) => history.columns.index[invoked[transaction]];
/** The memory that the columns use in addition to the history's. */
export const countColumnBytes = ({ size, owner }) => size * 21 + owner.length * 5;
class TransactionParser {
    history;
    initials;
    deletes;
    names;
    kind;
    owner;
    written;
    encodedInitials;
    /** The columns of the same names in `MicroOperations`. They are copied if `encodeListsAsScalars` has to change them. */
    value;
    length;
    constructor(history, type, initials, deletes) {
        this.history = history;
        this.initials = initials;
        this.deletes = deletes;
        const { f, used, fs } = history.columns.value.transactions;
        this.names = history.columns.value.transactions;
        this.written = type === 'list-append' ? APPEND : WRITE;
        this.encodedInitials = encodeInitialValues(this.names, type, initials);
        const kindOf = Uint8Array.from(fs, (name) => getOwnValue(kinds, name) ?? OTHER);
        this.kind = new Uint8Array(used);
        for (let at = 0; at < used; at++)
            this.kind[at] = kindOf[f[at]];
        this.owner = new Int32Array(used).fill(NONE);
        this.value = this.names.value;
        this.length = this.names.length;
        this.encodeListsAsScalars(type);
    }
    /** Assigns a scalar code to each list that is used as a single value: an appended element or a register's value. */
    encodeListsAsScalars(type) {
        const { used, lists, elements, value, length } = this.names;
        for (let at = 0; at < used; at++) {
            if (length[at] === SCALAR || (type === 'list-append' && this.kind[at] === READ))
                continue;
            if (this.value === value) {
                this.value = value.slice();
                this.length = length.slice();
            }
            this.value[at] = elements.code(lists.values(value[at], length[at]));
            this.length[at] = SCALAR;
        }
    }
    read() {
        const { history, names, kind, owner, value, length } = this;
        const { type, process, partner } = history.columns;
        let size = 0;
        for (let at = 0; at < history.length; at++)
            if (type[at] === INVOKE && process[at] !== NEMESIS)
                size++;
        const columns = {
            invoked: new Int32Array(size),
            completed: new Int32Array(size),
            process: new Int32Array(size),
            outcome: new Uint8Array(size),
            first: new Int32Array(size),
            end: new Int32Array(size),
        };
        for (let at = 0, transaction = 0; at < history.length; at++) {
            if (type[at] !== INVOKE || process[at] === NEMESIS)
                continue;
            const completion = partner[at];
            const outcome = completion === NONE ? INFO : type[completion];
            columns.invoked[transaction] = at;
            columns.completed[transaction] = completion;
            columns.process[transaction] = process[at];
            columns.outcome[transaction] = outcome;
            this.addTransaction(columns, transaction, at, outcome === OK ? completion : at);
            transaction++;
        }
        const { key, keys } = names;
        const { initials, encodedInitials } = this;
        const microColumns = { kind, key, value, length, owner, keys: keys.length, names };
        return { history, size, ...columns, ...microColumns, initials, encodedInitials };
    }
    addTransaction(columns, transaction, invoked, valueEvent) {
        const { f, key, value } = this.history.columns;
        // A list of micro-operations is a transaction, whatever the operation's `f` is.
        if (this.history.fs[f[invoked]] !== 'txn' && value.kind[valueEvent] !== TRANSACTION)
            throw unexpectedOperationError(this.history, invoked, '"txn"');
        if (key[invoked] !== NONE)
            throw this.error(invoked, 'it has a key: expected keys in the micro-operations alone');
        const number = this.transaction(valueEvent);
        const first = number === NONE ? 0 : this.names.first(number);
        const end = number === NONE ? 0 : this.names.end(number);
        columns.first[transaction] = first;
        columns.end[transaction] = end;
        for (let at = first; at < end; at++) {
            this.owner[at] = transaction;
            this.checkMicroOperation(at, valueEvent, valueEvent !== invoked);
        }
        if (valueEvent !== invoked)
            this.checkMatchesInvocation(invoked, valueEvent, first, end);
    }
    /** The transaction's number in the value column, or NONE if it has no micro-operations. */
    transaction(position) {
        const { value } = this.history.columns;
        if (value.kind[position] === TRANSACTION)
            return value.code[position];
        const found = value.at(position);
        if (Array.isArray(found) && found.length === 0)
            return NONE;
        throw this.error(position, `value ${formatTruncated(found)}: expected micro-operations [f, key, value], a key being a text or a number`);
    }
    /** @param isCommitted whether the transaction is ok, so that its reads have values */
    checkMicroOperation(at, position, isCommitted) {
        const kind = this.kind[at];
        const { length, value, deletes } = this;
        const lists = this.written === APPEND;
        const isWellFormed = kind === READ
            ? !isCommitted ||
                (lists ? length[at] !== SCALAR || value[at] === NULL_CODE : length[at] === SCALAR)
            : kind === this.written && length[at] === SCALAR && (deletes || value[at] !== NULL_CODE);
        if (isWellFormed && (kind === READ || deletes || !this.repeatsInitialValue(at)))
            return;
        if (isWellFormed)
            throw this.error(position, `micro-operation ${formatTruncated(this.names.microOperation(at))}: expected another value than the key began with`);
        const expected = lists
            ? '["append", key, value] or ["r", key, list or null]'
            : '["w", key, value] or ["r", key, value or null]';
        const found = formatTruncated(this.names.microOperation(at));
        throw this.error(position, `micro-operation ${found}: expected ${expected}`);
    }
    /** Whether a write repeats the key's initial value or one of its initial elements, which makes reads ambiguous. */
    repeatsInitialValue(at) {
        const { initial, elements } = this.encodedInitials;
        const { value } = this;
        const { key } = this.names;
        return this.written === WRITE
            ? initial[key[at]] === value[at]
            : elements.get(key[at])?.includes(value[at]) === true;
    }
    /** Checks that the completion has the same micro-operations as the invocation, apart from the values read. */
    checkMatchesInvocation(invoked, completed, first, end) {
        const { value } = this.history.columns;
        if (value.kind[invoked] !== TRANSACTION)
            return;
        const { value: code } = this;
        const { key } = this.names;
        const invokedFirst = this.names.first(value.code[invoked]);
        let same = end - first === this.names.count(value.code[invoked]);
        for (let at = first; same && at < end; at++) {
            const other = invokedFirst + at - first;
            same =
                this.kind[at] === this.kind[other] &&
                    key[at] === key[other] &&
                    (this.kind[at] === READ || code[at] === code[other]);
        }
        if (!same)
            throw this.error(completed, `value ${formatTruncated(value.at(completed))}: expected that of its invocation, ${formatTruncated(value.at(invoked))}`);
    }
    error(position, message) {
        return new NotInModel(`operation ${this.history.columns.index[position]}: ${message}`);
    }
}
const formatTruncated = (value) => {
    const text = JSON.stringify(value) ?? 'nothing';
    return text.length <= 60 ? text : `${text.slice(0, 57)}…`;
};
