/** The isolation levels that hold if and only if some commit order explains all reads. */
/** The order that a commit order must respect: none, session order, or real-time order (which includes session order). */
export const NO_ORDER = 0;
export const SESSION = 1;
export const REAL_TIME = 2;
/** Maps the name of each level to its definition, from the strongest level to the weakest. */
export const levelDefinitions = new Map([
    ['strict-serializable', { view: 'serializable', given: REAL_TIME }],
    ['strong-snapshot-isolation', { view: 'snapshot', given: REAL_TIME }],
    ['strong-session-serializable', { view: 'serializable', given: SESSION }],
    ['strong-session-snapshot-isolation', { view: 'snapshot', given: SESSION }],
    ['serializable', { view: 'serializable', given: NO_ORDER }],
    ['repeatable-read', { view: 'serializable', given: NO_ORDER, allowsPhantoms: true }],
    ['snapshot-isolation', { view: 'snapshot', given: NO_ORDER }],
    ['prefix', { view: 'prefix', given: NO_ORDER }],
    ['parallel-snapshot-isolation', { view: 'parallel', given: NO_ORDER }],
    ['consistent-view', { view: 'parallel', given: NO_ORDER }],
    ['strong-read-committed', { view: 'committed', given: REAL_TIME }],
    ['strong-session-read-committed', { view: 'committed', given: SESSION }],
    ['read-committed', { view: 'committed', given: NO_ORDER }],
]);
/** Whether each read returns the latest version that was committed when its transaction began. */
export const readsLatest = (view) => view !== 'parallel' && view !== 'committed';
/**
 * Numbers the events that the search puts in order, called moments. At snapshot isolation and prefix consistency, a
 * transaction has two moments: its begin and its commit. At other levels it has one.
 */
export class EventNumbering {
    shift;
    constructor(view) {
        this.shift = view === 'prefix' || view === 'snapshot' ? 1 : 0;
    }
    begin(transaction) {
        return transaction << this.shift;
    }
    commit(transaction) {
        return (transaction << this.shift) + this.shift;
    }
    transaction(moment) {
        return moment >> this.shift;
    }
}
