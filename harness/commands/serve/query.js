/** Filters, sorts and paginates the table of runs according to the query string. */
import { rowOutcomes } from '../../../results/archive/row.ts';
import { selectRuns } from '../../../results/archive/select.ts';
import { tally } from '../../../results/tally.ts';
/** Columns that the table can be sorted by. Missing values come last. */
const orders = {
    startedAt: (row) => row.startedAt,
    system: (row) => row.system,
    workload: (row) => row.workload,
    faults: (row) => row.faults.join(','),
    seed: (row) => row.seed,
    outcome: (row) => rowOutcomes.indexOf(row.outcome),
    ok: (row) => row.counts?.ok,
    p99: (row) => row.counts?.p99Ms,
};
const PAGE = 100;
/** Returns the page of the table that the query selects. Ignores invalid parameters. */
export const selectTablePage = (rows, query) => {
    const matched = selectRuns(rows, selectionOf(query));
    const sorted = inOrder(matched, query.get('sort') ?? '');
    const asked = Math.floor(Number(query.get('from') ?? 0));
    const from = asked > 0 && asked < sorted.length ? asked : 0;
    return {
        total: rows.length,
        matched: matched.length,
        from,
        runs: sorted.slice(from, from + PAGE),
        /** The possible values of each filter, with their run counts. */
        choices: {
            systems: counted(rows, ({ system }) => [system]),
            workloads: counted(rows, ({ workload }) => [workload]),
            faults: counted(rows, ({ faults }) => faults),
            outcomes: counted(rows, ({ outcome }) => [outcome]),
        },
    };
};
const selectionOf = (query) => {
    const all = (name) => query.getAll(name).filter(Boolean);
    const seed = query.get('seed') ?? '';
    const since = Date.parse(query.get('since') ?? '');
    return {
        search: query.get('search') ?? '',
        systems: all('system'),
        workloads: all('workload'),
        faults: all('fault'),
        outcomes: all('outcome'),
        ...(/^\d+$/.test(seed) ? { seed: Number(seed) } : {}),
        ...(Number.isNaN(since) ? {} : { since: new Date(since).toISOString() }),
    };
};
/** `p99` sorts in ascending order, `-p99` in descending order. By default, the newest run comes first. */
const inOrder = (rows, text) => {
    const name = text.replace(/^-/, '');
    if (!Object.hasOwn(orders, name))
        return rows;
    const by = orders[name];
    const direction = text.startsWith('-') ? -1 : 1;
    return rows.toSorted((a, b) => {
        const [one, other] = [by(a), by(b)];
        if (one === other)
            return 0;
        if (one === undefined || other === undefined)
            return one === undefined ? 1 : -1;
        return one < other ? -direction : direction;
    });
};
const counted = (rows, of) => [...tally(rows.flatMap(of).filter(Boolean))].sort(([a], [b]) => (a < b ? -1 : 1));
