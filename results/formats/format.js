/** The names that `--format` takes. */
export const formatNames = [
    'jsonl',
    'edn',
    'json',
    'jepsen-log',
    'porcupine-etcd',
    'porcupine-kv',
    'dbcop',
    'dbcop-json',
    'dbcop-text',
    'polysi',
    'cobra',
    'etcd-report',
];
/** The formats that list register transactions by session. They define their own initial state, and have no real-time order. */
export const sessionFormats = [
    'dbcop',
    'dbcop-json',
    'dbcop-text',
    'polysi',
    'cobra',
];
/** Quotes untrusted text for an error message, truncated and on one line. */
export const excerpt = (text) => truncate(JSON.stringify(text));
/** Truncates single-line text for an error message. */
export const truncate = (text) => text.length <= 60 ? text : `${text.slice(0, 57)}…`;
