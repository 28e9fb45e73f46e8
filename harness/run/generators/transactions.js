import { iterateRandomly } from './basic.ts';
/** The workload options that configure the transaction generator. */
export const transactionOptions = {
    keys: {
        type: 'integer',
        summary: 'keys in use at a time',
        min: 1,
        max: 10000,
        default: 10,
        drawn: [3, 10],
    },
    'key-choice': {
        type: 'choice',
        summary: 'whether all keys are used alike, or each twice as often as the one before it',
        choices: ['exponential', 'uniform'],
        default: 'exponential',
        drawn: ['exponential', 'uniform'],
    },
    'txn-length': {
        type: 'integer',
        summary: 'operations in a transaction at most',
        min: 1,
        max: 1000,
        default: 4,
        drawn: [2, 4, 8],
    },
    'writes-per-key': {
        type: 'integer',
        summary: 'writes to a key before a fresh one is used',
        min: 1,
        max: 1000000000,
        default: 100,
    },
};
/** Converts the values of `transactionOptions` to the generator's settings. */
export const transactionSettings = (options) => ({
    keys: options.keys,
    writesPerKey: options['writes-per-key'],
    length: [1, options['txn-length']],
    choice: options['key-choice'],
});
/** The exponential distribution uses at most this many keys. With more, the rarest would have a probability below 2^-30. */
const MAX_EXPONENTIAL_KEYS = 30;
/** Generates transactions forever. Each operation is a read with probability 1/2. */
export const transactions = (chance, settings, type) => iterateRandomly(chance, start(settings.keys), (draws, state) => {
    const count = draws.int(...settings.length);
    const value = [];
    let now = state;
    while (value.length < count) {
        const [operation, next] = drawOperation(draws, now, settings, type);
        value.push(operation);
        now = next;
    }
    return [{ f: 'txn', value }, now];
});
const start = (keys) => {
    const live = Array.from({ length: keys }, (_, key) => ({ key, written: 0 }));
    return { live, fresh: keys };
};
const drawOperation = (draws, { live, fresh }, { choice, writesPerKey }, { read, write }) => {
    const isRead = draws.int(0, 1) === 0;
    const at = choice === 'uniform' ? draws.int(0, live.length - 1) : pickExponentially(draws, live.length);
    const { key, written } = live[at];
    if (isRead)
        return [read(key), { live, fresh }];
    const worn = written + 1 >= writesPerKey;
    const next = worn ? { key: fresh, written: 0 } : { key, written: written + 1 };
    return [write(key, written + 1), { live: live.with(at, next), fresh: worn ? fresh + 1 : fresh }];
};
/** Picks a random index below `places`. Each index is twice as likely as the previous one. */
const pickExponentially = (draws, places) => 31 - Math.clz32(draws.int(1, 2 ** Math.min(places, MAX_EXPONENTIAL_KEYS) - 1));
