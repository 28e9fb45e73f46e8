import { NotInModel } from '../core/model.ts';
import { requireAcknowledgement } from '../core/results.ts';
const formatNames = (names) => JSON.stringify(names, Object.keys(names).sort());
const readOperation = (recorded) => {
    const { f, outcome, value, result, error } = recorded;
    if (f === 'list')
        return outcome === 'ok' ? { f, names: formatNames((result ?? {})) } : undefined;
    if (f !== 'create' && f !== 'rename' && f !== 'delete')
        throw new NotInModel(`f ${JSON.stringify(f)}: expected create, rename, delete or list`);
    requireAcknowledgement(recorded);
    if (f === 'delete') {
        if (typeof value !== 'string')
            throw new NotInModel(`value ${JSON.stringify(value)}: expected a path`);
        if (outcome !== 'fail')
            return { f, path: value };
        return error ? undefined : { f: 'miss', path: value };
    }
    if (!Array.isArray(value) || value.length !== 2)
        throw new NotInModel(`value ${JSON.stringify(value)}: expected [path, ${f === 'create' ? 'file' : 'new path'}]`);
    const [path, other] = value;
    if (outcome === 'fail')
        return f === 'rename' && !error ? { f: 'miss', path } : undefined;
    return f === 'create' ? { f, path, file: other } : { f, path, to: other };
};
export default {
    name: 'directory',
    summary: 'the names in a file system, with create, rename, delete and list; each key is checked separately',
    init: {},
    operation: readOperation,
    step: (names, op) => {
        if (op.f === 'list')
            return formatNames(names) === op.names ? names : undefined;
        if (op.f === 'create')
            return { ...names, [op.path]: op.file };
        const { [op.path]: file, ...rest } = names;
        if (op.f === 'delete')
            return rest;
        if (!Object.hasOwn(names, op.path))
            return op.f === 'miss' ? names : undefined;
        return op.f === 'rename' ? { ...rest, [op.to]: file } : undefined;
    },
    pure: ({ f }) => f === 'list' || f === 'miss',
    stateKey: formatNames,
    opKey: (op) => JSON.stringify(op),
    partition: (_, key) => key,
    describe: (op) => {
        if (op.f === 'list')
            return `listed ${op.names}`;
        if (op.f === 'miss')
            return `found no ${op.path}`;
        if (op.f === 'delete')
            return `deleted ${op.path}`;
        return op.f === 'create'
            ? `created ${op.path} as file ${op.file}`
            : `renamed ${op.path} to ${op.to}`;
    },
};
