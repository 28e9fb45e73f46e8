import { defineOptions } from '../../shared/checker-options.ts';
import { definePerKeyChecker, makeVerdict } from '../../shared/define-checker.ts';
import { abbreviateList, pluralize } from '../../shared/format.ts';
import { isCutOff } from '../../shared/quiescence.ts';
import { readAccounts, sumBalances } from './accounts.ts';
const options = {
    negative: {
        type: 'choice',
        summary: 'whether balances may be negative',
        choices: ['refused', 'allowed'],
        default: 'refused',
    },
    total: {
        type: 'integer',
        summary: 'expected total of all balances, if the history does not show how accounts were opened',
        min: Number.MIN_SAFE_INTEGER,
        max: Number.MAX_SAFE_INTEGER,
        usually: 'the most frequent total',
    },
};
export const createBankChecker = ({ negative, total }, allowed = {}) => definePerKeyChecker('bank', (history, meter) => {
    const accounts = readAccounts(history, meter);
    const { opened } = accounts;
    const reads = allowed.staleReads
        ? dropReadsBeforeOpen(accounts, allowed, isCutOff(history))
        : accounts.reads;
    const summed = allowed.wrongTotals ? [] : reads;
    const isOpened = opened.size > 0;
    const all = isOpened
        ? sumBalances([...opened.values()].map(({ balance }) => balance))
        : (total ?? findMostFrequentTotal(reads));
    const expected = (read) => isOpened ? sumOpeningBalances(accounts, read) : all;
    const wrong = {
        'unexpected-key': reads.flatMap((read) => findUnexpectedAccounts(accounts, read)),
        'missing-account': reads.flatMap((read) => findMissingAccounts(accounts, read)),
        'nil-balance': reads.flatMap((read) => findNilBalances(accounts, read)),
        'wrong-total': summed.flatMap((read) => findWrongTotal(read, expected(read))),
        'negative-value': negative === 'allowed' ? [] : summed.flatMap(findNegativeBalances),
    };
    const anomalies = Object.entries(wrong).map(([type, some]) => formatWorstRead(history, type, some, reads.length));
    const counts = Object.entries(wrong).map(([type, some]) => [type, some.length]);
    const stats = {
        reads: reads.length,
        ...(all === undefined ? {} : { total: all }),
        ...Object.fromEntries(counts.filter(([, found]) => found > 0)),
    };
    return makeVerdict(anomalies, [], stats, reads.length === 0 ? 'no read completed' : undefined);
});
export const bankChecker = createBankChecker({});
export default {
    summary: 'transfers between accounts: every read must show the same total',
    check: bankChecker,
    configurable: defineOptions(options, (chosen) => createBankChecker(chosen)),
};
/**
 * Drops stale reads that lack the accounts, provided that a later read shows them. Under read skew, a read that shows only
 * some accounts is dropped too.
 * @param isTruncated whether the history is truncated, so that the later read may be missing
 */
const dropReadsBeforeOpen = ({ reads, opened }, { wrongTotals }, isTruncated) => {
    const needed = wrongTotals ? opened.size : 1;
    const showsAccounts = ({ balances }) => [...balances.values()].filter((balance) => balance !== null).length >= needed;
    const last = isTruncated ? reads.length : reads.findLastIndex(showsAccounts);
    return reads.filter((read, at) => at > last || showsAccounts(read));
};
/** The most frequent total. On a tie, the total that was read first wins. */
const findMostFrequentTotal = (reads) => {
    const shown = new Map();
    for (const { total } of reads)
        shown.set(total, (shown.get(total) ?? 0) + 1);
    return [...shown].reduce((best, one) => (best === undefined || one[1] > best[1] ? one : best), undefined)?.[0];
};
/** The sum of the opening balances of the accounts that the read returned or had to return. */
const sumOpeningBalances = ({ opened }, { position, balances }) => {
    let total = 0;
    for (const [name, { balance, known }] of opened)
        if (known < position || (balances.get(name) ?? null) !== null)
            total += balance;
    return total;
};
const findUnexpectedAccounts = ({ opened, credited }, read) => {
    if (opened.size === 0)
        return [];
    const names = [...read.balances].flatMap(([name, balance]) => {
        const from = Math.min(opened.get(name)?.from ?? read.end, credited.get(name) ?? read.end);
        return balance !== null && from === read.end ? [name] : [];
    });
    const description = `shows ${pluralize(names.length, 'account')} that nobody had opened: ${abbreviateList(names)}`;
    return names.length === 0 ? [] : [{ read, description, errorSize: names.length }];
};
const findMissingAccounts = ({ opened }, read) => {
    const names = [...opened].flatMap(([name, { known }]) => known < read.position && !read.balances.has(name) ? [name] : []);
    const description = `lacks ${pluralize(names.length, 'account')} that had been opened: ${abbreviateList(names)}`;
    return names.length === 0 ? [] : [{ read, description, errorSize: names.length }];
};
const findNilBalances = ({ opened }, read) => {
    const names = [...read.balances].flatMap(([name, balance]) => {
        const mustExist = opened.size === 0 || (opened.get(name)?.known ?? read.end) < read.position;
        return balance === null && mustExist ? [name] : [];
    });
    const description = `shows no balance of ${abbreviateList(names)}`;
    return names.length === 0 ? [] : [{ read, description, errorSize: names.length }];
};
const findWrongTotal = (read, total) => {
    const difference = Math.abs(read.total - total);
    // Allow for floating-point error: each addition is off by at most half a unit in the last place.
    const largest = sumBalances([...read.balances.values()].map((balance) => Math.abs(balance ?? 0)));
    if (difference <= largest * read.balances.size * Number.EPSILON)
        return [];
    const description = `shows a total of ${read.total} where it must be ${total}`;
    return [{ read, description, errorSize: difference }];
};
const findNegativeBalances = (read) => {
    const below = [...read.balances].filter(([, balance]) => balance !== null && balance < 0);
    const description = `shows ${below.map(([name, balance]) => `${balance} on ${name}`).join(', ')}`;
    const errorSize = below.reduce((worst, [, balance]) => worst - balance, 0);
    return below.length === 0 ? [] : [{ read, description, errorSize }];
};
/** Reports the read with the largest error among `all`, the reads with this type of anomaly. On a tie, the first read wins. */
const formatWorstRead = (history, type, all, reads) => {
    const [first, ...others] = all;
    if (first === undefined)
        return undefined;
    const worst = others.reduce((best, one) => (one.errorSize > best.errorSize ? one : best), first);
    const { position } = worst.read;
    const index = history.columns.index[position];
    return {
        type,
        summary: `the read of process ${history.columns.process[position]} (operation ${index}, ${history.moment(position)}) ` +
            `${worst.description}: the worst of ${pluralize(all.length, 'such read')} among ${reads}`,
        ops: [index],
    };
};
